// libpq, the client library of PostgreSQL's own makers.
#pragma once
#include <libpq-fe.h>
