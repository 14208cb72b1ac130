-- The labels in the tasks' documents, each as `name=value`. The task's tenant and the time of its
-- submission stand here too, so that a page costs what it shows.
--
-- This is no numbered migration, because a coordinator of 0.2.0 must still start during an upgrade.
-- A foreign key would keep `pg_restore --clean` of an older release's dump from replacing `tasks`. So the
-- program removes a task's labels itself.
CREATE TABLE IF NOT EXISTS task_labels (
    task  text COLLATE "C" NOT NULL,
    label text COLLATE "C" NOT NULL,
    owner text COLLATE "C" NOT NULL,
    at_ms bigint NOT NULL,
    PRIMARY KEY (task, label)
);

CREATE INDEX IF NOT EXISTS labels_by_time ON task_labels (label, at_ms DESC, task DESC);
CREATE INDEX IF NOT EXISTS labels_by_owner ON task_labels (owner, label, at_ms DESC, task DESC);
