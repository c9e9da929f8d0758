using System.Globalization;
using Redoubt.Postgres.Wire;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>
/// The random requests of one client. Its answers depend on no other client: rows, sequences, locks and channels have its number.
/// The names of statements, cursors, settings and temporary tables are the same for all, so that a leak shows.
/// </summary>
internal sealed class RandomSession(int number, Random random)
{
    private const string Unpin = "close all; unlisten *; discard temp; select pg_advisory_unlock_all()";

    private static readonly string[] Settings =
    [
        "work_mem = '{0}MB'", "app.tenant = 't{0}'", "app.tenant = ''", "app.v{0} = 'é'", "application_name = 'éééééééééé{0}'",
        "datestyle = German", "datestyle = 'SQL, DMY'", "timezone = 'Asia/Tokyo'",
        "time zone {0}", "intervalstyle = iso_8601", "search_path = s{0}, public",
        "search_path = default", "random_page_cost = 1.{0}2345678", "extra_float_digits = -{0}", "bytea_output = escape",
        "client_encoding = LATIN1", "client_encoding = UTF8", "statement_timeout = '{0}h'", "client_min_messages = warning",
        "default_transaction_read_only = on", "default_transaction_read_only = off", "default_transaction_isolation = 'repeatable read'",
        "plan_cache_mode = force_generic_plan", "synchronous_commit = off", "exit_on_error = off", "log_min_duration_statement = '{0}h'",
        "row_security = off", "role reader", "role none", "session authorization app", "session authorization default", "work_mem = wrong",
    ];

    private static readonly string[] Commands =
    [
        "reset all", "reset role", "reset app.tenant", "reset work_mem", "reset timezone", "discard all", "discard plans",
        "discard sequences", "deallocate all", "deallocate p{0}", "begin", "begin isolation level repeatable read", "begin read only",
        "commit", "commit and chain", "rollback", "savepoint s", "rollback to s", "release s", "select 1 / 0", "nonsense", "",
        "select set_config('app.tenant', 'f{0}', false)", "select set_config('app.v{0}', 'l', true)", "select with_clause()",
        "do $$ begin perform set_config('work_mem', '1{0}MB', false); raise notice 'n{0}'; end $$", "call commits_and_fails('c{0}')",
        "do $$ begin set app.tenant = undone; raise 'caught'; exception when others then null; end $$",
        "do $$ begin execute 'prepare p{0} as select {1}, ''in a block'''; end $$", "copy (select {1}, current_user) to stdout",
        "select setval('a{1}', {0}0)", "select setval('b{1}', {0}0, false)", "delete from rows{1}", "notify c{1}, 'p{0}'",
    ];

    private static readonly string[] Pins =
    [
        "create temp table tmp as select {1} as n", "create temp table tmp (n int) on commit drop", "drop table tmp",
        "insert into tmp values ({0})", "select pg_advisory_lock({1}, {0})", "select pg_advisory_unlock({1}, {0})",
        "select pg_advisory_xact_lock({1}, {0})", "declare c cursor with hold for select generate_series({1}, {1} + 9)",
        "declare c cursor for select generate_series({1}, {1} + 9)", "fetch 2 c", "close c", "listen c{1}", "unlisten c{1}",
    ];

    // Those that can be prepared.
    private static readonly string[] Queries =
    [
        "select {1}, {0}", "select 'of {1}'::text", "table which", "select sum(n) from tmp", "select tenant(), count(*) from guarded",
        "select nextval('a{1}')", "select nextval('b{1}'), nextval('a{1}')", "select currval('a{1}')", "select currval('b{1}')",
        "select lastval()", "insert into rows{1} (n) values ({0}) returning id", "select count(*), sum(n) from rows{1}",
        "select current_setting('app.tenant', true), current_setting('app.v1', true), current_setting('app.v2', true)",
        "select session_user, current_user, current_setting('app.login', true), current_setting('transaction_isolation')",
        "select timestamptz '2003-02-01 04:05+00', interval '1 day 2 s', pi(), 'é'::bytea, 'é'",
        "select name, statement, parameter_types, result_types, from_sql from pg_prepared_statements order by 1",
        "select (select count(*) from pg_cursors where name <> ''), array(select pg_listening_channels())",
        "select objid from pg_locks where locktype = 'advisory' and pid = pg_backend_pid() order by 1",
        "select pg_notify('c{1}', 'q{0}')",
    ];

    private static readonly string[] Inspections =
    [
        "execute p{0}", "execute p{0}", "execute p{0}({0})", "show work_mem", "show app.tenant", "show search_path",
    ];

    /// <summary>How many statements it has made.</summary>
    public int Statements { get; private set; }

    /// <summary>Whether it logs in as the superuser.</summary>
    public bool IsSuperuser => number % 4 == 3;

    /// <summary>Names and values of the startup packet.</summary>
    public string[] Parameters => (number % 3) switch
    {
        0 => [],
        1 => ["application_name", $"client{number}", "options", $"-c app.login={number} -c work_mem=7MB"],
        _ => ["DateStyle", "Postgres", "TimeZone", "Europe/Berlin", "search_path", "s2,public"],
    };

    /// <summary>SQL that makes all that so many clients use, but for the role <c>reader</c>.</summary>
    public static string Schema(int clients) =>
        """
        create table which as select 'public' as place;
        create schema s1; create table s1.which as select 's1' as place;
        create schema s2; create table s2.which as select 2 as other;
        create table guarded as select 't' || n % 4 as tenant from generate_series(1, 10) n;
        create function tenant() returns text language plpgsql stable as $$ begin return current_setting('app.tenant', true); end $$;
        alter table guarded enable row level security;
        create policy own on guarded using (tenant = tenant());
        create function with_clause() returns text language sql set app.v2 = clause as $$ select current_setting('app.v2') $$;
        create procedure commits_and_fails(v text) language plpgsql as
            $$ begin perform set_config('app.tenant', v, false); commit; set app.tenant = undone; raise 'failed'; end $$;
        """
        + string.Concat(Enumerable.Range(0, clients).Select(i =>
            $"create sequence a{i}; create sequence b{i} start 500 cache 5;"
            + $"create table rows{i} (id int generated always as identity, n int);"))
        + """
        grant usage on schema s1, s2 to public;
        grant all on all tables in schema public, s1, s2 to app;
        grant all on all sequences in schema public to app;
        grant select on which, s1.which, guarded to reader
        """;

    /// <summary>The next request.</summary>
    /// <param name="status">That of the last ReadyForQuery.</param>
    public Step Next(char status) => random.Next(100) switch
    {
        < 60 when status == 'E' => Simple(Pick("rollback", "rollback", "rollback to s", "commit")),
        < 25 when status == 'T' => Simple(Pick("commit", "commit", "rollback", "savepoint s", "rollback to s")),
        _ => random.Next(100) switch
        {
            < 36 => Simple(Statement()),
            < 44 => Simple(string.Join("; ", Several(Statement))),
            < 47 => Simple(Unpin),
            < 49 => Simple(Pick("begin")),
            < 50 => Simple(Pick("select name, setting, source, reset_val from pg_settings where source in ('session', 'client')"
                + " and name !~ '^transaction_'")),
            < 82 => new([.. Extended(), Sync], "Z"),
            < 90 => Pipeline(),
            < 94 => Flushed(),
            < 96 => Suspended(),
            _ => Copy(),
        },
    };

    private static Step Simple(string sql) => new([Query(sql)], "Z");

    private static byte[] BindValue(string name) =>
        new MessageBuilder('B').Text("").Text(name).Int16(0).Int16(1).Int32(1).Byte('7').Int16(0).ToArray();

    private string Pick(params string[] choices)
    {
        Statements++;
        return string.Format(CultureInfo.InvariantCulture, choices[random.Next(choices.Length)], random.Next(1, 4), number);
    }

    private T[] Several<T>(Func<T> make) => [.. Enumerable.Range(0, random.Next(2, 5)).Select(_ => make())];

    private string Name() => random.Next(4) is > 0 and var n ? $"p{n}" : "";

    private string Statement() => random.Next(100) switch
    {
        < 18 => $"set {Pick(Settings)}",
        < 22 => $"set local {Pick(Settings)}",
        < 40 => Pick(Commands),
        < 45 => Pick(Pins),
        < 51 => $"prepare p{random.Next(1, 4)} as {Pick(Queries)}",
        < 52 => Pick("prepare p{0}(int) as select $1 + {1}"),
        < 62 => Pick(Inspections),
        _ => Pick(Queries),
    };

    // For EXECUTE, which would recurse into another EXECUTE, and ends its backend at a second BEGIN.
    private string Parsable() => random.Next(10) switch
    {
        0 => $"set {Pick(Settings)}",
        1 => Pick("", "show work_mem", "nonsense", "reset all", "discard all", "select $1::int, {1}"),
        _ => Pick(Queries),
    };

    private byte[][] Extended()
    {
        string name = Name();
        int kind = random.Next(20);
        Statements += kind is >= 8 and < 18 ? 1 : 0;
        return kind switch
        {
            < 2 => [Parse(Statement()), Bind(), Execute],
            < 3 when random.Next(3) == 0 => [Close("block"), Parse(Pick("begin", "commit", "rollback"), "block")],
            < 3 => [Bind("block"), Execute],
            < 5 => [Parse(Parsable(), name), Bind(name), Execute],
            < 7 => [Close(name), Parse(Parsable(), name)],
            < 8 => [Parse(Parsable())],
            < 15 => [Bind(name), Execute],
            < 17 => [Describe(name), Bind(name), Execute],
            < 18 => [BindValue(name), Execute],
            < 19 => [Describe(name)],
            _ => [Close(name)],
        };
    }

    private Step Pipeline()
    {
        byte[][][] requests = Several<byte[][]>(() => random.Next(3) == 0 ? [Query(Statement())] : [.. Extended(), .. Extended(), Sync]);
        return new([.. requests.SelectMany(messages => messages)], "Z", requests.Length);
    }

    // As asyncpg prepares.
    private Step Flushed()
    {
        string name = Name();
        return new([Close(name), Parse(Pick(Queries), name), Describe(name), Flush], "TnE")
        {
            Then = _ => new([Bind(name), Execute, Sync], "Z"),
        };
    }

    private Step Suspended()
    {
        byte[] twoRows = new MessageBuilder('E').Text("").Int32(2).ToArray();
        return new([Parse(Pick("select generate_series({1}, {1} + 6)")), Bind(), twoRows, Flush], "sE")
        {
            Then = _ => new([twoRows, Sync], "Z"),
        };
    }

    private Step Copy()
    {
        string sql = Pick("copy rows{1} (n) from stdin");
        byte[] good = CopyData($"{number}\n"), bad = CopyData("wrong\n"), fail = new MessageBuilder('f').Text("given up").ToArray();
        byte[][] data = random.Next(4) switch { 0 => [good, bad, CopyDone], 1 => [good, fail], _ => [good, good, CopyDone] };
        return random.Next(4) switch
        {
            0 => new([Query(sql)], "GZ") { Then = type => type == 'G' ? new(data, "Z") : null },
            1 => new([Parse(sql), Bind(), Execute, .. data, Sync, Close(), Sync], "Z", 2),

            // libpq sends a Sync that the COPY ignores.
            2 => new([Parse(sql), Bind(), Execute, Sync], "GZ")
            {
                Then = type => type == 'G' ? new([.. data, Sync, Close(), Sync], "Z", 2) : new([Close(), Sync], "Z"),
            },

            // The client is still sending when the COPY has failed.
            _ => new([Query(sql), bad], "Z") { Then = _ => new([good, CopyDone, Flush], "", 0) },
        };
    }

    /// <summary>Messages for one write.</summary>
    /// <param name="Messages">The messages.</param>
    /// <param name="Ends">The types of answers that the client waits for.</param>
    /// <param name="Count">How many of those it waits for.</param>
    internal sealed record Step(byte[][] Messages, string Ends, int Count = 1)
    {
        /// <summary>What must follow, given the type of the last answer.</summary>
        public Func<char, Step?>? Then { get; init; }
    }
}
