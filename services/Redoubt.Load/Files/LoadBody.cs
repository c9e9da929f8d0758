using Redoubt.Load.Samples;

namespace Redoubt.Load.Files;

/// <summary>Writes and reads the uncompressed contents of a <see cref="LoadFile"/> (docs/internals/load-history.md#format).</summary>
internal static class LoadBody
{
    public static byte[] Write(IReadOnlyList<Minute> minutes)
    {
        Dictionary<Term, int> terms = new() { [Term.Other] = 0 };
        var runs = minutes.Select(m => m.Run).Distinct().Index().ToDictionary(r => r.Item, r => r.Index);
        using var rows = new MemoryStream();
        using var writer = new BinaryWriter(rows);
        Numbers(runs.Count);
        foreach (var run in runs.Keys)
        {
            writer.Write(run.Instance);
            writer.Write(run.Id);
            Numbers(run.Began, run.IsPrimary ? 1 : 0, run.RetentionMinutes);
        }

        Numbers(minutes.Count);
        foreach (var m in minutes)
        {
            writer.Write(m.Sampled);
            Numbers(runs[m.Run], m.Number, (int)m.Limits, (int)m.End, m.EndSecond, m.Activities.Count);
            foreach (var a in m.Activities)
            {
                Numbers(a.Second, Id(a.Wait), Id(a.Query), Id(a.User), Id(a.Application), a.Count);
            }

            Numbers(m.LockWaits.Count);
            foreach (var (first, last, b, count) in m.LockWaits)
            {
                Numbers(first, last, b.Pid, Id(b.User), Id(b.Application), Id(b.State), Id(b.Query), Id(b.Blocked), count);
            }
        }

        CounterSection.Write(writer, minutes, Id);
        using var body = new MemoryStream();
        using var table = new BinaryWriter(body);
        table.Write7BitEncodedInt(terms.Count - 1);
        foreach (var term in terms.OrderBy(t => t.Value).Skip(1).Select(t => t.Key))
        {
            table.Write(term.Text);
            table.Write(term.Database);
            table.Write7BitEncodedInt64(term.QueryId);
        }

        rows.WriteTo(body);
        return body.ToArray();

        int Id(Term term) => terms.TryGetValue(term, out int id) ? id : terms[term] = terms.Count;

        void Numbers(params ReadOnlySpan<long> numbers)
        {
            foreach (long number in numbers)
            {
                writer.Write7BitEncodedInt64(number);
            }
        }
    }

    public static Minute[] Read(byte[] body, int length, bool hasSeconds)
    {
        using var reader = new BinaryReader(new MemoryStream(body, 0, length));
        Term[] terms = [];
        try
        {
            terms = [Term.Other, .. Many(() => new Term(reader.ReadString(), reader.ReadString(), reader.Read7BitEncodedInt64()))];
            var runs = Many(() => new Run(reader.ReadString(), reader.ReadUInt64(), Large(), Below(2) == 1, Below(int.MaxValue)));
            var minutes = Many(() => ReadMinute(reader.ReadUInt64() & ((1UL << 60) - 1), runs[Below(runs.Length)]));
            return CounterSection.Read(reader, minutes, terms);
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            throw new InvalidDataException("its contents are malformed", e);
        }

        Minute ReadMinute(ulong sampled, Run run) => new(run, Below(int.MaxValue))
        {
            Sampled = sampled,
            HasSeconds = hasSeconds,
            Limits = (SampleLimits)Below(256),
            End = (RunEnd)Below((int)RunEnd.Off + 1),
            EndSecond = Below(61),
            Activities = Many(() => new Activity(Below(60), Next(), Next(), Next(), Next(), Below(1 << 24))),
            LockWaits = Many(() => new LockWait(
                Below(60), Below(60), new Blocker(Below(1L << 31), Next(), Next(), Next(), Next(), Next()), Below(1 << 24))),
        };

        Term Next() => terms[Below(terms.Length)];

        long Large() => reader.Read7BitEncodedInt64() is >= 0 and < (1L << 37) and var seconds ? seconds : throw new FormatException();

        int Below(long limit) =>
            reader.Read7BitEncodedInt() is >= 0 and var number && number < limit ? number : throw new FormatException();

        T[] Many<T>(Func<T> read)
        {
            var items = new T[Below(length)];
            for (int i = 0; i < items.Length; i++)
            {
                items[i] = read();
            }

            return items;
        }
    }
}
