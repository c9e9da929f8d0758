using System.Text.Json.Serialization;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Tests.Golden;

/// <summary>What a copy says of an archive to which it has uploaded everything.</summary>
internal sealed class ArchiveCase
{
    /// <summary>Why the copy refuses to write.</summary>
    [JsonPropertyName("mismatch")] public string? Mismatch { get; init; }

    /// <summary>Where the window that can be restored ends; null: there is none.</summary>
    [JsonPropertyName("to")] public string? To { get; init; }

    /// <summary>What is wrong with the window.</summary>
    [JsonPropertyName("problem")] public string? Problem { get; init; }

    public ArchiveReport Report(DateTimeOffset now)
    {
        var window = new WindowReport { From = "0/1000000", FromTime = now.AddSeconds(-9000.5), To = To, ToTime = now.AddHours(-1) };
        return Mismatch is not null ? new ArchiveReport { At = "0/0", Problem = Mismatch, IsMismatch = true } : new ArchiveReport
        {
            At = "0/2000000",
            LastCommit = now,
            IsWriter = true,
            Base = "0/1000000",
            Window = (To is null ? new WindowReport() : window) with { IsOpen = Problem is null, Problem = Problem },
        };
    }
}
