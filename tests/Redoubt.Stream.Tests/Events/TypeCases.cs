namespace Redoubt.Streaming.Tests.Events;

/// <summary>The table of types, with the edges of each.</summary>
internal static class TypeCases
{
    private const string Definitions = """
        create extension hstore; create extension ltree; create extension citext;
        create type mood as enum ('sad', 'so, "so"');
        create type pair as (n integer, t text, i interval);
        create type public.date as (n integer);
        create domain price as numeric(10,2);
        create domain sale_price as price;
        create domain feeling as mood;
        create domain moments as time(3)[];
        """;

    public static IReadOnlyList<TypeCase> All { get; } =
    [
        new("boolean", "boolean", ("t", "true"), ("f", "false")),
        new("smallint", "smallint", ("-32768", "-32768"), ("0", "0"), ("32767", "32767")),
        new("integer", "integer", ("-2147483648", "-2147483648"), ("2147483647", "2147483647")),
        new("bigint", "bigint", ("-9223372036854775808", "-9223372036854775808"), ("9223372036854775807", "9223372036854775807")),
        new("oid", "oid", ("4294967295", "4294967295")),
        new(
            "real", "real",
            ("3.4028235e+38", "3.4028235e+38"), ("1e-45", "1e-45"), ("0.1", "0.1"), ("-0", "-0"), ("NaN", "\"NaN\""),
            ("Infinity", "\"Infinity\""), ("-Infinity", "\"-Infinity\"")),
        new(
            "double precision", "double precision",
            ("0.30000000000000004", "0.30000000000000004"), ("1.7976931348623157e+308", "1.7976931348623157e+308"), ("5e-324", "5e-324"),
            ("100", "100"), ("NaN", "\"NaN\""), ("-Infinity", "\"-Infinity\"")),
        new(
            "numeric(10,2)", "numeric(p,s)",
            ("123.45", "\"MDk=\""), ("0", "\"AA==\""), ("1.27", "\"fw==\""), ("1.28", "\"AIA=\""), ("-1.28", "\"gA==\""),
            ("-1.29", "\"/38=\""), ("-0.01", "\"/w==\""), ("NaN", """{"text":"NaN"}""")),
        new("numeric(5)", "numeric(p,s)", ("99999", "\"AYaf\"")),
        new("numeric(3,-2)", "numeric(p,s)", ("12345", "\"ew==\""), ("-100", "\"/w==\""), ("7", "\"AA==\"")),
        new("numeric(2,5)", "numeric(p,s)", ("0.00099", "\"Yw==\"")),
        new(
            "numeric(60,10)", "numeric(p,s)",
            ("-1e45", "\"l5haV5gO/E0ABaWOBF8YSYAAAAAAAAA=\""), ("1e27", "\"B4XuENXaRtkA9DagAAAAAA==\""),
            ("1e28", "\"SztMqFqGxHoJiiJAAAAAAA==\"")),
        new(
            "numeric", "numeric",
            ("1.50", """{"scale":1,"value":"Dw=="}"""), ("100", """{"scale":0,"value":"ZA=="}"""),
            ("0.000", """{"scale":0,"value":"AA=="}"""), ("-1e-50", """{"scale":50,"value":"/w=="}"""),
            ("1e40", """{"scale":0,"value":"HWMp8cNcpL+rufVhAAAAAAA="}"""), ("NaN", """{"text":"NaN"}"""),
            ("Infinity", """{"text":"Infinity"}"""), ("-Infinity", """{"text":"-Infinity"}""")),
        new(
            "money", "money",
            ("1234567.89", "\"B1vNFQ==\""), ("-0.05", "\"+w==\""), ("-92233720368547758.08", "\"gAAAAAAAAAA=\""),
            ("92233720368547758.07", "\"f/////////8=\"")),
        new(
            "date", "date",
            ("1970-01-01", "0"), ("1969-12-31", "-1"), ("2024-02-29", "19782"), ("0001-02-29 BC", "-719469"),
            ("4714-11-24 BC", "-2440588"), ("5874897-12-31", "2145042905"), ("infinity", "2147483647"), ("-infinity", "-2147483648")),
        new("time", "time", ("13:51:30.123789", "49890123789"), ("00:00:00.5", "500000"), ("24:00", "86400000000")),
        new("time(4)", "time", ("00:00:01.2345", "1234500")),
        new("time(3)", "time(0…3)", ("13:51:30.123", "49890123"), ("24:00", "86400000")),
        new("time(0)", "time(0…3)", ("00:00:01", "1000")),
        new(
            "timestamp", "timestamp",
            ("2018-06-20 15:13:16.945104", "1529507596945104"), ("1969-12-31 23:59:59.999999", "-1"),
            ("0044-03-15 12:00 BC", "-63517780800000000"), ("12345-01-01", "327403382400000000"),
            ("294247-01-10 04:00:25.199999", "9223372036825199999"), ("infinity", "9223372036825200000"),
            ("-infinity", "-9223372036832400000"), ("294247-01-10 04:00:25.2", """{"text":"294247-01-10 04:00:25.2"}"""),
            ("294276-12-31 23:59:59.999999", """{"text":"294276-12-31 23:59:59.999999"}""")),
        new("timestamp(4)", "timestamp", ("1970-01-01 00:00:00.0001", "100")),
        new(
            "timestamp(3)", "timestamp(0…3)",
            ("1969-12-31 23:59:59.999", "-1"), ("294276-12-31", "9224317929600000"), ("infinity", "9223372036825200000")),
        new("timestamp(0)", "timestamp(0…3)", ("2018-06-20 15:13:16", "1529507596000")),
        new(
            "timestamptz", "timestamptz",
            ("2018-06-20 15:13:16.9451+02", "\"2018-06-20T13:13:16.945100Z\""), ("2000-01-01 00:00Z", "\"2000-01-01T00:00:00.000000Z\""),
            ("0001-01-01 00:00Z BC", "\"0000-01-01T00:00:00.000000Z\""), ("0044-03-15 12:00Z BC", "\"-0043-03-15T12:00:00.000000Z\""),
            ("12345-01-01 00:00Z", "\"+12345-01-01T00:00:00.000000Z\""), ("infinity", "\"infinity\""), ("-infinity", "\"-infinity\"")),
        new("timestamptz(0)", "timestamptz", ("2000-01-01 00:00:10Z", "\"2000-01-01T00:00:10Z\"")),
        new("timestamptz(3)", "timestamptz", ("2000-01-01 00:00:00.1Z", "\"2000-01-01T00:00:00.100Z\"")),
        new(
            "timetz", "timetz",
            ("13:51:30.12+02", "\"11:51:30.12Z\""), ("00:30+05:45", "\"18:45:00Z\""), ("23:00-01:00:30", "\"00:00:30Z\""),
            ("24:00Z", "\"24:00:00Z\""), ("24:00+01", "\"23:00:00Z\"")),
        new(
            "interval", "interval",
            ("P1Y2M3DT4H5M6.78S", "37091106780000"), ("0", "0"), ("P-1M1DT-0.000001S", "-2543400000001"), ("P-2DT100H", "187200000000"),
            ("infinity", "9223372036854775807"), ("-infinity", "-9223372036854775808"), ("P178000000Y", """{"text":"178000000 years"}"""),
            ("2562047788:00:54.775807", """{"text":"2562047788:00:54.775807"}""")),
        new(
            "text", "text",
            ("plain", "\"plain\""), ("", "\"\""), (@"""q"" \ \N /", @"""\""q\"" \\ \\N /"""), ("a\tb\nc\rd\b\f", @"""a\tb\nc\rd\b\f"""),
            ("\u0001\u000b\u001f\u007f", "\"\\u0001\\u000B\\u001F\u007f\""), ("é € 😀", "\"é € 😀\""), (@"\N", @"""\\N"""),
            (@"\.", @"""\\.""")),
        new("varchar(5)", "varchar", ("abc", "\"abc\"")),
        new("char(5)", "char", ("ab", "\"ab   \"")),
        new("name", "name", ("n", "\"n\"")),
        new("\"char\"", "\"char\"", ("x", "\"x\"")),
        new("citext", "citext", ("MiXed", "\"MiXed\"")),
        new("bytea", "bytea", (@"\x00ff10", "\"AP8Q\""), ("", "\"\""), (@"\x5c", "\"XA==\"")),
        new("bit(1)", "bit(1)", ("1", "true"), ("0", "false")),
        new("bit(10)", "bit(n)", ("1000000011", "\"AwI=\""), ("0000000001", "\"AQA=\"")),
        new("bit varying", "bit varying", ("0010", "\"0010\""), ("", "\"\"")),
        new("bit varying(1)", "bit varying", ("0", "\"0\""), ("", "\"\"")),
        new("json", "json", ("{\"a\": [1,\n 2]}", @"""{\""a\"": [1,\n 2]}"""), ("null", "\"null\"")),
        new("jsonb", "jsonb", ("""{"b":1,"a":"\n"}""", @"""{\""a\"": \""\\n\"", \""b\"": 1}""")),
        new("xml", "xml", ("""<a b="c">d</a>""", @"""<a b=\""c\"">d</a>""")),
        new("uuid", "uuid", ("a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "\"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11\"")),
        new("ltree", "ltree", ("a.b", "\"a.b\"")),
        new(
            "hstore", "hstore",
            (@"a=>1, ""b\""""=>NULL, ccc=>""NULL\\""", @"""{\""a\"":\""1\"",\""b\\\""\"":null,\""ccc\"":\""NULL\\\\\""}"""),
            ("", "\"{}\"")),
        new(
            "point", "point",
            ("(1.5,-2)", """{"x":1.5,"y":-2,"wkb":"AQEAAAAAAAAAAAD4PwAAAAAAAADA","srid":null}"""),
            ("(Infinity,1e300)", """{"x":"Infinity","y":1e+300,"wkb":"AQEAAAAAAAAAAADwf5x1AIg85Dd+","srid":null}""")),
        new("inet", "inet", ("192.168.0.1/24", "\"192.168.0.1/24\""), ("::1", "\"::1\"")),
        new("cidr", "cidr", ("10.0.0.0/8", "\"10.0.0.0/8\"")),
        new("macaddr", "macaddr", ("08:00:2b:01:02:03", "\"08:00:2b:01:02:03\"")),
        new("macaddr8", "macaddr8", ("08:00:2b:01:02:03:04:05", "\"08:00:2b:01:02:03:04:05\"")),
        new("int4range", "ranges", ("[1,5]", "\"[1,6)\""), ("empty", "\"empty\"")),
        new("daterange", "ranges", ("[2020-01-02,infinity)", "\"[2020-01-02,infinity)\"")),
        new("tstzrange", "ranges", ("[2020-01-02 03:00+01,)", @"""[\""2020-01-02 02:00:00+00\"",)""")),
        new("int4multirange", "multiranges", ("{[1,3),[5,7)}", "\"{[1,3),[5,7)}\"")),
        new("box", "other types", ("(3,4),(1,2)", "\"(3,4),(1,2)\"")),
        new("tsvector", "other types", ("cat", "\"'cat'\"")),
        new("pg_lsn", "other types", ("1/A", "\"1/A\"")),
        new("int2vector", "other types", ("1 2", "\"1 2\"")),
        new("regclass", "other types", ("public.pair", "\"public.pair\"")),
        new("public.date", "composite types", ("(1)", "\"(1)\"")),
        new("pair", "composite types", ("""(1,"a b",P1D)""", @"""(1,\""a b\"",\""1 day\"")"""), ("(,,)", "\"(,,)\"")),
        new("mood", "enums", ("so, \"so\"", @"""so, \""so\"""""), ("sad", "\"sad\"")),
        new("price", "numeric(p,s)", ("1.5", "\"AJY=\"")),
        new("sale_price", "numeric(p,s)", ("1.5", "\"AJY=\"")),
        new("feeling", "enums", ("sad", "\"sad\"")),
        new(
            "integer[]", "arrays",
            ("{1,NULL,-3}", "[1,null,-3]"), ("{}", "[]"), ("{{1,2},{3,NULL}}", "[[1,2],[3,null]]"), ("{{{{{{7}}}}}}", "[[[[[[7]]]]]]"),
            ("[0:1]={1,2}", """{"text":"[0:1]={1,2}"}""")),
        new(
            "text[]", "arrays",
            ("""{a,"","NULL",NULL,"b,c}","\"\\","{",é}""", """["a","","NULL",null,"b,c}","\"\\","{","é"]"""), ("""{"{"}""", """["{"]""")),
        new("boolean[]", "arrays", ("{t,f}", "[true,false]")),
        new("real[]", "arrays", ("{1.5,NaN}", """[1.5,"NaN"]""")),
        new("numeric(4,1)[]", "arrays", ("{1.5,NULL}", """["Dw==",null]"""), ("{1.5,NaN}", """{"text":"{1.5,NaN}"}""")),
        new("numeric[]", "arrays", ("{1.5}", """[{"scale":1,"value":"Dw=="}]""")),
        new("bytea[]", "arrays", ("""{"\\x01ff"}""", """["Af8="]""")),
        new("timestamp(3)[]", "arrays", ("""{"1970-01-01 00:00:01"}""", "[1000]")),
        new("timestamptz[]", "arrays", ("""{"2000-01-01 00:00Z",infinity}""", """["2000-01-01T00:00:00.000000Z","infinity"]""")),
        new("interval[]", "arrays", ("{P1D}", "[86400000000]")),
        new("money[]", "arrays", ("{1000}", """["AYag"]""")),
        new("box[]", "arrays", ("{(3,4),(1,2);(1,1),(0,0)}", """["(3,4),(1,2)","(1,1),(0,0)"]""")),
        new("point[]", "arrays", ("""{"(0,1)"}""", """[{"x":0,"y":1,"wkb":"AQEAAAAAAAAAAAAAAAAAAAAAAPA/","srid":null}]""")),
        new("hstore[]", "arrays", ("{a=>b}", """["{\"a\":\"b\"}"]""")),
        new("mood[]", "arrays", ("{sad}", """["sad"]""")),
        new("pair[]", "arrays", ("""{"(1,\"a b\",)"}""", """["(1,\"a b\",)"]""")),
        new("price[]", "arrays", ("{1.5}", """["AJY="]""")),
        new("moments", "arrays", ("{00:00:01}", "[1000]")),
        new(
            "moments[]", "arrays",
            ("""{"{00:00:01,00:00:02}","{}",NULL}""", "[[1000,2000],[],null]"),
            ("""{"{{00:00:01}}"}""", """{"text":"{\"{{00:00:01}}\"}"}""")),
    ];

    /// <summary>The last row has only nulls.</summary>
    public static int Rows => All.Max(type => type.Values.Length) + 1;

    /// <summary>Makes the table <c>t</c> with a column for each case, from <c>c0</c> on, and fills it.</summary>
    public static string CreateTable()
    {
        var columns = All.Select((type, i) => $"c{i} {type.Type}");
        var rows = Enumerable.Range(0, Rows).Select(row => $"({string.Join(", ", All.Select(type => type.Literal(row)))})");
        return $"{Definitions} create table t ({string.Join(", ", columns)}); alter table t replica identity full; "
            + $"insert into t values {string.Join(", ", rows)}";
    }
}
