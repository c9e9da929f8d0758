using System.Globalization;

namespace Redoubt.Gateway.Tests.Parsing;

/// <summary>Damages valid input. It writes its seed to the test's output; <c>REDOUBT_SEED</c> repeats a run.</summary>
internal sealed class Fuzzer
{
    private static readonly byte[] Special = [0, 1, 0x7F, 0x80, 0xFF, .. "\\ ,=-c$:"u8];

    public Fuzzer()
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("REDOUBT_SEED"), CultureInfo.InvariantCulture, out int given)
            ? given
            : Random.Shared.Next();
        TestContext.Current.TestOutputHelper?.WriteLine($"REDOUBT_SEED={seed}");
        Random = new Random(seed);
    }

    public static int Rounds => Tier.IsSoak ? 1_000_000 : 5000;

    public Random Random { get; }

    public byte[] Mutate(ReadOnlySpan<byte> sample)
    {
        List<byte> bytes = [.. sample];
        for (int edits = Random.Next(1, 4); edits > 0 && bytes.Count > 0; edits--)
        {
            int at = Random.Next(bytes.Count), length = Random.Next(1, Math.Min(12, bytes.Count - at) + 1);
            byte value = Random.Next(2) == 0 ? Special[Random.Next(Special.Length)] : (byte)Random.Next(256);
            switch (Random.Next(6))
            {
                case 0:
                    bytes.Insert(at, value);
                    break;
                case 1:
                    bytes.RemoveRange(at, length);
                    break;
                case 2:
                    bytes.InsertRange(Random.Next(bytes.Count), bytes.GetRange(at, length));
                    break;
                default:
                    bytes[at] = value;
                    break;
            }
        }

        return [.. bytes];
    }
}
