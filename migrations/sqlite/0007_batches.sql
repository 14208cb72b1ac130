-- The value of `identity.through` with which a task was stored. Another coordinator's copy of this file
-- fetches the tasks above its own value.
ALTER TABLE tasks ADD COLUMN batch INTEGER NOT NULL DEFAULT 0;

CREATE INDEX tasks_by_batch ON tasks (batch, id);
