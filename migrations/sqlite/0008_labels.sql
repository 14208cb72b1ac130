-- The labels in the tasks' documents, each as `name=value`. The task's tenant and the time of its
-- submission stand here too, so that a page costs what it shows.
CREATE TABLE task_labels (
    task  TEXT    NOT NULL REFERENCES tasks (id) ON DELETE CASCADE,
    label TEXT    NOT NULL,
    owner TEXT    NOT NULL,
    at_ms INTEGER NOT NULL,
    PRIMARY KEY (task, label)
) STRICT;

CREATE INDEX labels_by_time ON task_labels (label, at_ms DESC, task DESC);
CREATE INDEX labels_by_owner ON task_labels (owner, label, at_ms DESC, task DESC);
