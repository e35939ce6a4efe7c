// SQLite stores the journal of a node.
#pragma once
#include <sqlite3.h>

// Swift does not import this macro, which tells SQLite to copy a value.
static inline sqlite3_destructor_type arbutus_sqlite_transient(void) { return SQLITE_TRANSIENT; }
