using System.Security.Cryptography;
using System.Text;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;

namespace Redoubt.Streaming.Tables;

/// <summary>
/// Chooses a unique topic for each table name. A name keeps its topic, and no other name ever gets that one. Where Debezium's name is taken
/// or contested, a digest of the table's name is appended.
/// </summary>
internal static class TopicChoice
{
    private const int DigestBytes = 4;

    public static Dictionary<SqlTableName, string> For(StreamDefinition stream, StreamState state, IReadOnlyList<SqlTableName> names)
    {
        var known = state.Tables.Values.Where(table => table.Root is null).OrderBy(table => table.IsRetired)
            .DistinctBy(table => table.Table).ToDictionary(table => table.Table, table => table.Topic);
        var topics = names.Where(known.ContainsKey).ToDictionary(name => name, name => known[name]);
        var taken = topics.Values.Select(KeyOf).ToHashSet(StringComparer.Ordinal);
        var newcomers = names.Where(name => !known.ContainsKey(name)).ToList();
        foreach (var rivals in newcomers.GroupBy(name => KeyOf(Usual(name)), StringComparer.Ordinal))
        {
            var first = rivals.Count() == 1 ? rivals.First()
                : rivals.FirstOrDefault(name => Usual(name) == $"{stream.TopicPrefix}.{name.Schema}.{name.Name}");
            if (first is not null && TryTake(Usual(first)))
            {
                topics[first] = Usual(first);
            }
        }

        foreach (var name in newcomers.Where(name => !topics.ContainsKey(name)))
        {
            topics[name] = Enumerable.Range(0, int.MaxValue).Select(attempt => WithDigest(Usual(name), name, attempt)).First(TryTake);
        }

        return topics;

        string Usual(SqlTableName name) => TopicNames.Of(stream.TopicPrefix, name.Schema, name.Name);

        string KeyOf(string topic) => stream.Folder is null ? TopicNames.CollisionKey(topic) : topic;

        bool TryTake(string topic) => !state.Tables.ContainsKey(topic) && taken.Add(KeyOf(topic));
    }

    private static string WithDigest(string topic, SqlTableName name, int attempt)
    {
        byte[] digest = SHA256.HashData(Encoding.UTF8.GetBytes(name.Quoted + new string('+', attempt)));
        string suffix = $"-{Convert.ToHexStringLower(digest, 0, DigestBytes)}";
        return topic[..Math.Min(topic.Length, TopicNames.MaxLength - suffix.Length)] + suffix;
    }
}
