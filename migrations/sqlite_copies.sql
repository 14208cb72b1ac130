-- These are no numbered migration, because a coordinator of 0.2.0 must still start during an upgrade.

-- What the leaders have let expire, so that every copy removes the same tasks. A row covers the tasks
-- that match `selector`, ended before `before_ms`, and were stored in `batch` or earlier.
CREATE TABLE IF NOT EXISTS expiries (
    selector  TEXT    NOT NULL PRIMARY KEY,
    before_ms INTEGER NOT NULL,
    batch     INTEGER NOT NULL
) STRICT;

-- Where an interrupted transfer from another copy goes on, as JSON. There is at most one row.
CREATE TABLE IF NOT EXISTS transfer (
    one      INTEGER NOT NULL PRIMARY KEY,
    position TEXT    NOT NULL
) STRICT;
