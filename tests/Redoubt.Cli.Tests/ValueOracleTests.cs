using System.Globalization;
using Npgsql;
using Redoubt.Control.Values;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Cli.Tests;

/// <summary>Times and durations mean what a stock PostgreSQL in UTC takes them for.</summary>
public sealed class ValueOracleTests
{
    private static readonly string[] Dates =
    [
        "2026-03-01", "2026-7-5", "2026/03/01", "2026.03.01", "2024-02-29", "12/31/2026", "03/03/2026", "1 Mar 2026", "01-Mar-2026",
        "March 1, 2026", "2026-Sep-01", "Sun, 01 Mar 2026", "Sunday 1 March 2026",
    ];

    private static readonly string[] Times =
    [
        "12:30", "2:03:04", "12:30:00.25", "12:30:00.123456", "12:30:00.123456789", "23:59:60", "24:00:00", "12:30 AM", "2:03:04 pm",
    ];

    private static readonly string[] Zones =
    [
        "", " Z", "+01", " +01", "-03", " -0330", "+05:45", "+5", "+00:53:28", " UTC", " utc", " GMT", " Europe/Berlin", " asia/seoul",
        " America/Argentina/Buenos_Aires", " America/Port-au-Prince", " Australia/Lord_Howe", " Europe/Dublin", " Etc/GMT+5",
    ];

    private static readonly string[] Others =
    [
        "2026-03-01", "20260301", "20260301T123000Z", "20260301T123000.5+0100", "20260301 1230", "2026-03-01T12:30:00+01:00",
        "2026-03-01t12:30z", "2026-03-01T123000", "2026-03-01 +01", "2026-03-01 Europe/Berlin", "Sun Mar  1 12:30:00 UTC 2026",
        "Sun Mar  1 12:30:00 PM CET 2026", "Sun Mar  1 12:30:00 -03 2026", "Sun Mar 01 12:30:00.5 2026 UTC",
        "2026-03-29 01:59:59 Europe/Berlin", "2026-03-29 03:00 Europe/Berlin", "2026-10-25 01:59:59 Europe/Berlin",
        "2026-10-25 03:00 Europe/Berlin", "2026-10-25 02:30 CEST",
    ];

    private static readonly string[] Durations =
    [
        "35d", "12h", "12H", "5m", "90 min", "1h30m", "1.5 hours", "2 weeks 1 day", "1 day 03:04:05.5", "36:00:00", "250ms", "7 us",
        "10 secs", ".5d", "P35D", "PT1H30M", "P1W", "0",
    ];

    [Fact]
    public async Task Every_spelling_means_what_it_means_to_PostgreSQL()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-values-").FullName;
        try
        {
            await using var server = new StockPostgres(PgVersion.Pg17, await PostgresBinaries.EnsureAsync(17), folder);
            await server.InitDbAsync(checksums: false, default);
            await server.StartAsync(new Dictionary<string, string> { ["timezone"] = "UTC" }, default);
            await using var source = NpgsqlDataSource.Create(server.ConnectionString());

            // Of PostgreSQL's abbreviations, all that are taken here.
            var abbreviations = (await AskAsync<string>(source, "SELECT '2026-03-01 12:30 ' || abbrev FROM pg_timezone_abbrevs"))
                .Where(text => Record.Exception(() => Parse(text)) is null).ToList();
            Assert.InRange(abbreviations.Count, 40, 100);

            // PostgreSQL takes "AM-03" without a space for a POSIX zone called AM.
            var combined = from d in Dates from t in Times from z in Zones select $"{d} {t}{(char.IsLetter(t[^1]) ? " " : "")}{z}";
            string[] texts = [.. combined, .. Others, .. abbreviations];
            var meant = await AskAsync<DateTime>(source, "SELECT t::timestamptz FROM unnest($1) t", texts);
            Assert.All(texts.Zip(meant), pair => Assert.Equal(pair.Second, Parse(pair.First)));

            string[] printed = [.. meant.Select(time => PointInTime.Format(time))];
            Assert.Equal(printed, await AskAsync<string>(source, "SELECT t::timestamptz::text FROM unnest($1) t", printed));
            Assert.Equal(
                await AskAsync<TimeSpan>(source, "SELECT t::interval FROM unnest($1) t", Durations),
                Durations.Select(text => Duration.Parse(text).Length));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Releases read times with <see cref="DateTimeOffset.Parse(string)"/>.</summary>
    [Theory]
    [InlineData("2026-03-01T12:30:00.1234560Z")]
    [InlineData("2026-03-01 12:30:00 +1")]
    [InlineData("2026-03-01 12:30:00 +130")]
    [InlineData("2026-03-01 12:30:00GMT")]
    [InlineData("2026-03-01+01:00")]
    [InlineData("2026-03-01Z")]
    [InlineData("2026-03")]
    [InlineData("March 2026")]
    [InlineData("2026 March 1 2 PM")]
    [InlineData("12:30 2026-03-01")]
    [InlineData("12-31-2026 14:00 PM")]
    [InlineData("Sunday, March 1, 2026 12:30:00 PM")]
    public void What_a_release_read_rightly_is_read_the_same(string text) =>
        Assert.Equal(DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal).UtcDateTime, Parse(text));

    private static DateTime Parse(string text) => PointInTime.Parse(text, DateTimeOffset.UtcNow).UtcDateTime;

    private static async Task<List<T>> AskAsync<T>(NpgsqlDataSource source, string query, string[]? texts = null)
    {
        await using var command = source.CreateCommand(query);
        if (texts is not null)
        {
            command.Parameters.Add(new NpgsqlParameter { Value = texts });
        }

        await using var reader = await command.ExecuteReaderAsync();
        var values = new List<T>();
        while (await reader.ReadAsync())
        {
            values.Add(reader.GetFieldValue<T>(0));
        }

        return values;
    }
}
