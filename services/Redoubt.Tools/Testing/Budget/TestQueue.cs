using System.Security.Cryptography;
using System.Text;

namespace Redoubt.Tools.Testing.Budget;

/// <summary>The classes that a run has yet to start: the most relevant first, and among equals in rotating order.</summary>
internal sealed class TestQueue
{
    /// <summary>A round leaves this part of the time for what the estimates miss; a further round uses what stays of it.</summary>
    private const double Reserve = 0.15;

    /// <summary>Starting Kubernetes and installing the operator, which no class is billed for.</summary>
    private static readonly TimeSpan EndToEndStart = TimeSpan.FromSeconds(150);

    private readonly List<IReadOnlyList<TestMethod>> _classes;
    private readonly Func<IReadOnlyList<TestMethod>, TimeSpan> _expected;

    /// <param name="tests">The tests beyond the quick tier.</param>
    /// <param name="relevance">Of a test's class.</param>
    /// <param name="expected">How much longer a class makes a run.</param>
    /// <param name="first">Where the rotation starts: a class that an earlier run left out, or any text that picks one.</param>
    public TestQueue(
        IEnumerable<TestMethod> tests, Func<TestMethod, Relevance> relevance, Func<IReadOnlyList<TestMethod>, TimeSpan> expected,
        string first)
    {
        var ring = tests.GroupBy(test => test.Class).OrderBy(methods => methods.Key, StringComparer.Ordinal).ToList();
        int start = ring.FindIndex(methods => methods.Key == first) is >= 0 and var named
            ? named
            : BitConverter.ToUInt16(SHA256.HashData(Encoding.UTF8.GetBytes(first))) % Math.Max(1, ring.Count);
        var rotated = ring.Skip(start).Concat(ring.Take(start)).Select(methods => methods.ToList());
        _classes = [.. rotated.OrderBy(methods => relevance(methods[0]))];
        _expected = expected;
    }

    /// <summary>The tests that are still queued, in order.</summary>
    public IReadOnlyList<TestMethod> Tests => [.. _classes.SelectMany(methods => methods)];

    /// <summary>Takes the classes that fit into the time, in order. One that does not fit stays, and smaller ones pass it.</summary>
    /// <param name="time">For all of them.</param>
    /// <param name="longest">For one class: that earlier rounds were fast says little about a class that is longer than they were.</param>
    /// <returns>Their tests, and how long they are expected to take.</returns>
    public (IReadOnlyList<TestMethod> Tests, TimeSpan Expected) Take(TimeSpan time, TimeSpan? longest = null)
    {
        var (taken, total) = (new List<TestMethod>(), TimeSpan.Zero);
        foreach (var methods in _classes.ToList())
        {
            bool startsKubernetes = methods[0].Suite.IsEndToEnd && !taken.Exists(test => test.Suite.IsEndToEnd);
            var more = _expected(methods) + (startsKubernetes ? EndToEndStart : TimeSpan.Zero);
            if (total + more <= time * (1 - Reserve) && more <= (longest ?? time))
            {
                taken.AddRange(methods);
                total += more;
                _classes.Remove(methods);
            }
        }

        return (taken, total);
    }
}
