using System.Buffers.Binary;
using Redoubt.Gateway.Sessions.State;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions;

/// <summary>Collects the answers to a <see cref="RequestBatch"/>.</summary>
internal sealed class Exchange(int steps)
{
    private readonly TaskCompletionSource<List<StepResult>> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<StepResult> _results = [];
    private StepResult _step;

    /// <summary>The result of each step. The task fails with an <see cref="IOException"/> if the backend is lost first.</summary>
    public Task<List<StepResult>> Results => _done.Task;

    /// <summary>Whether the first answer has come. That is never ReadyForQuery, so an earlier one answers the client.</summary>
    public bool HasBegun { get; private set; }

    /// <returns>Whether that was the last answer.</returns>
    public bool Receive(Message message)
    {
        HasBegun |= message.Type != 'N';
        switch (message.Type)
        {
            case 'V' when BinaryPrimitives.ReadInt32BigEndian(message.Body) >= 0:
                _step = _step with { Value = message.Body[sizeof(int)..].ToArray() };
                break;
            case 'E':
                string error = ErrorResponse.Field(message.Body, 'M') ?? "";
                _step = _step with { Error = error, SqlState = ErrorResponse.Field(message.Body, 'C') };
                break;
            case 'Z':
                _results.Add(_step);
                _step = default;
                break;
        }

        return _results.Count == steps && _done.TrySetResult(_results);
    }

    public void Abandon() => _done.TrySetException(new IOException("the backend is gone"));
}
