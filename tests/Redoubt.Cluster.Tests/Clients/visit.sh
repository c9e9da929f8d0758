#!/bin/sh
# Arguments: a URI, then its host, port, user, password and database. Each of the two forms inserts a row.
set -e
insert="INSERT INTO visits VALUES ('libpq')"
PGOPTIONS='-c statement_timeout=60s' psql -wXc "$insert" "$1"
psql -wXc "$insert" "host=$2 port=$3 user=$4 password=$5 dbname=$6 sslmode=disable"
