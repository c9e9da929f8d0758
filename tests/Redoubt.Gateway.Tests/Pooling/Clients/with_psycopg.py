"""See DriverTests. psycopg prepares a statement at its sixth use, and deallocates all of them after a rollback."""
import psycopg

connections = [psycopg.connect(autocommit=True) for _ in range(4)]
for n, c in enumerate(connections):
    c.execute(f"set app.tenant = t{n}; set time zone 'Etc/GMT-{n}'")

for turn in range(10):
    for n, c in enumerate(connections):
        row = c.execute(f"select current_setting('app.tenant'), %s + {n}, now(), pg_backend_pid()", [turn]).fetchone()
        assert (row[0], row[1], row[2].utcoffset().seconds, row[3]) == (f"t{n}", turn + n, n * 3600, c.info.backend_pid), row
        key = c.execute("insert into notes (tenant) values (%s) returning id", [n]).fetchone()
        assert c.execute("select lastval()").fetchone() == key
        with c.pipeline():
            c.cursor().executemany("insert into notes (tenant) values (%s)", [[n], [n]])
        with c.cursor().copy("copy notes (tenant) from stdin") as copy:
            copy.write_row([n])

for n, c in enumerate(connections):
    assert c.execute("select count(*) from pg_prepared_statements where statement like '%lastval%'").fetchone() == (1,)
    try:
        with c.cursor().copy("copy notes (tenant) from stdin") as copy:
            for _ in range(100):
                copy.write("wrong\n" * 1000)
        raise AssertionError("the COPY has succeeded")
    except psycopg.errors.InvalidTextRepresentation:
        pass
    with c.transaction(force_rollback=True), c.cursor("portions") as cursor:
        c.execute("set app.tenant = lost")
        assert len(cursor.execute("select * from notes where tenant = %s", [n]).fetchmany(100)) == 40
    assert c.execute("show app.tenant").fetchone() == (f"t{n}",)

listener, sender = connections[:2]
listener.execute("listen news")
sender.execute("notify news, 'sent'")
assert next(listener.notifies()) == ("news", "sent", sender.info.backend_pid)
print("ok")
