using System.Globalization;

namespace Redoubt.Gateway.Sessions.State;

/// <summary>The last saved state of a session that is not pooled. It is a mutable struct, so the session must not copy it.</summary>
internal struct SavedState
{
    /// <summary>The delay before a save, for a client that keeps coming back just after a save with nothing changed.</summary>
    public const int SlowDelayMs = 1000;

    private const int UsualDelayMs = 125;
    private const int SavesBeforeSlowing = 8;

    private int _needlessSaves;

    /// <summary>Whether the state is still valid, because the client has sent nothing since the save.</summary>
    public bool IsCurrent { get; private set; }

    /// <summary>The value of <see cref="SessionState.Parameter"/>; null with an <see cref="Obstacle"/>.</summary>
    public byte[]? Value { get; private set; }

    public Obstacle? Obstacle { get; private set; }

    public int IdleTimeoutMs { get; private set; }

    /// <summary>How long the session must be idle before the next save.</summary>
    public readonly int DelayMs => _needlessSaves < SavesBeforeSlowing ? UsualDelayMs : SlowDelayMs;

    /// <param name="value">Null if it could not be read.</param>
    public void Keep(byte[]? value)
    {
        var parsed = SessionState.Parse(value);
        bool isSame = SessionState.WithoutUnnamed(value).SequenceEqual(SessionState.WithoutUnnamed(Value));
        _needlessSaves = isSame ? Math.Min(_needlessSaves + 1, SavesBeforeSlowing) : 0;
        Obstacle = value is null ? Obstacle.Unreadable : parsed.Obstacle;
        Value = Obstacle is null ? value : null;
        IsCurrent = true;
        string? timeout = parsed.Settings.GetValueOrDefault("idle_session_timeout").Value;
        IdleTimeoutMs = int.TryParse(timeout, NumberStyles.None, CultureInfo.InvariantCulture, out int ms) ? ms : 0;
    }

    /// <summary>Notes a request of the client, which makes the state stale. A long pause before it restores the usual delay.</summary>
    public void NoteRequest(long pauseMs)
    {
        if (IsCurrent && pauseMs > 2 * SlowDelayMs)
        {
            _needlessSaves = 0;
        }

        IsCurrent = false;
    }

    /// <summary>Has the state read again if the last read failed.</summary>
    public void ForgetFailure() => IsCurrent &= Obstacle != Obstacle.Unreadable;
}
