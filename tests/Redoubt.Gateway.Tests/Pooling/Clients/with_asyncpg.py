"""See DriverTests. asyncpg prepares every statement with a Flush and no Sync, and keeps it."""
import asyncio

import asyncpg


async def fails(error, work):
    try:
        await work
    except error:
        return
    raise AssertionError(f"no {error}")


async def use(n):
    c = await asyncpg.connect()
    await c.execute(f"set app.tenant = t{n}")
    tenant = await c.prepare(f"select current_setting('app.tenant'), $1::int + {n}, pg_backend_pid()")
    await asyncio.sleep(0.3)  # an application may keep a prepared statement for later
    for turn in range(10):
        assert tuple(await tenant.fetchrow(turn)) == (f"t{n}", turn + n, c.get_server_pid())
        key = await c.fetchval("insert into notes (tenant) values ($1) returning id", n)
        await fails(asyncpg.DivisionByZeroError, c.fetch("select set_config('app.tenant', 'lost', false), 1 / (random() * 0)::int"))
        assert await c.fetchval("select lastval()") == key
        await c.executemany("insert into notes (tenant) values ($1)", [[n], [n]])
        await c.copy_records_to_table("notes", columns=["tenant"], records=[[n]])
    async with c.transaction():
        assert len([row async for row in c.cursor("select * from notes where tenant = $1", n, prefetch=7)]) == 40
    await fails(asyncio.TimeoutError, c.execute("select pg_sleep(1000)", timeout=0.2))
    assert await c.fetchval("show app.tenant") == f"t{n}"
    await c.reset()
    assert await tenant.fetchval(0) == ""
    await c.close()


async def main():
    await asyncio.gather(*map(use, range(4)))
    print("ok")


asyncio.run(main())
