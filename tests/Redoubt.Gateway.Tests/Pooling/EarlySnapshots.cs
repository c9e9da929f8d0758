using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>
/// PostgreSQL's own Describe takes the transaction's snapshot if anything, even another session or autovacuum, has invalidated the
/// statement. A pooled session's never does. So where the direct session has then failed to set its isolation level, and only there, its
/// pooled twin takes a snapshot too.
/// </summary>
internal sealed class EarlySnapshots
{
    private bool _hasDescribed;

    /// <summary>Has the pooled session answer a step.</summary>
    /// <param name="step">The direct session has run it.</param>
    /// <param name="direct">Its answers.</param>
    /// <param name="status">That of the ReadyForQuery before the step.</param>
    /// <param name="ask">Sends a step to the pooled session.</param>
    public async Task<List<string>> AskAsync(
        RandomSession.Step step, List<string> direct, char status, Func<RandomSession.Step, Task<List<string>>> ask)
    {
        (int Message, int Answer)? place = null, described = null;
        for (int answer = 0, firstAnswer = 0, firstMessage = 0; answer < direct.Count; answer++)
        {
            if (direct[answer][0] == 't')
            {
                described ??= (Array.FindIndex(step.Messages, firstMessage, message => message[0] == 'D'), answer);
            }
            else if (direct[answer].Contains("\0Rcheck_transaction_isolation\0", StringComparison.Ordinal))
            {
                place ??= described ?? (_hasDescribed && status == 'T' ? (firstMessage, firstAnswer) : null);
            }
            else if (direct[answer][0] == 'Z')
            {
                status = direct[answer][1];
                _hasDescribed = status != 'I' && (_hasDescribed || described is not null);
                firstMessage = Array.FindIndex(step.Messages, firstMessage, message => (char)message[0] is 'Q' or 'S') + 1;
                (firstAnswer, described) = (answer + 1, null);
            }
        }

        if (place is not var (before, at))
        {
            return await ask(step);
        }

        byte[][] messages = [.. step.Messages[..before], Parse("select 1", "snapshot"), Close("snapshot"), .. step.Messages[before..]];
        var answers = await ask(step with { Messages = messages });
        return answers.Skip(at).Take(2).SequenceEqual(["1", "3"]) ? [.. answers[..at], .. answers[(at + 2)..]] : answers;
    }
}
