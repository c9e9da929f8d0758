using Redoubt.Load.Samples;

namespace Redoubt.Load.Files;

/// <summary>Writes and reads the last section of a <see cref="LoadBody"/>, which has the minutes' counter readings.</summary>
internal static class CounterSection
{
    private const byte Format = 1;

    /// <summary>Counts are capped at this value, so that no sum over a week overflows.</summary>
    private const long MaxCount = 1L << 44;

    /// <param name="writer">At the end of the minutes.</param>
    /// <param name="minutes">In the order in which they were written.</param>
    /// <param name="idOf">A term's number in the body.</param>
    public static void Write(BinaryWriter writer, IReadOnlyList<Minute> minutes, Func<Term, int> idOf)
    {
        writer.Write(Format);
        foreach (var minute in minutes)
        {
            Numbers(minute.Readings.Count);
            foreach (var r in minute.Readings)
            {
                Numbers(r.Second, r.Milliseconds, r.Connections, r.ConnectionLimit);
                Numbers(r.Databases is var (commits, hits, reads) ? [1, commits, hits, reads] : [0]);
                Numbers(r.CpuMs is { } cpu ? [1, cpu] : [0]);
                Numbers((int)r.Coverage, r.Statements.Count);
                foreach (var s in r.Statements)
                {
                    Numbers(idOf(new Term(s.Database)));
                    writer.Write(s.QueryId);
                    Numbers(s.Calls, s.Microseconds, s.Rows, s.IsPartial ? 1 : 0);
                }
            }
        }

        void Numbers(params ReadOnlySpan<long> numbers)
        {
            foreach (long number in numbers)
            {
                writer.Write7BitEncodedInt64(Math.Min(number, MaxCount));
            }
        }
    }

    /// <summary>Adds the readings to the minutes. A section that is missing, or of another format, adds none.</summary>
    public static Minute[] Read(BinaryReader reader, Minute[] minutes, Term[] terms)
    {
        return reader.BaseStream.ReadByte() != Format ? minutes : Array.ConvertAll(minutes, m => m with { Readings = Many(ReadReading) });

        Reading ReadReading() => new(Below(60), Count(), Below(1 << 20), Below(1 << 20))
        {
            Databases = Flag() ? new DatabaseCounts(Count(), Count(), Count()) : null,
            CpuMs = Flag() ? Count() : null,
            Coverage = (StatementCoverage)Below((int)StatementCoverage.All + 1),
            Statements = Many(() =>
                new StatementCounts(terms[Below(terms.Length)].Text, reader.ReadInt64(), Count(), Count(), Count(), Flag())),
        };

        long Count() => reader.Read7BitEncodedInt64() is >= 0 and <= MaxCount and var count ? count : throw new FormatException();

        int Below(long limit)
        {
            long number = Count();
            return number < limit ? (int)number : throw new FormatException();
        }

        bool Flag() => Below(2) == 1;

        T[] Many<T>(Func<T> read) => [.. Enumerable.Range(0, Below(reader.BaseStream.Length)).Select(_ => read())];
    }
}
