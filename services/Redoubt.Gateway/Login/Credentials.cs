using Redoubt.Control.Gateway;
using Redoubt.Gateway.Hba;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Scram;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Scram;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Login;

/// <summary>A client's proof of identity. It is checked against the current rules and verifier at the login and at each move.</summary>
/// <param name="mockSeed">Seeds the mock verifier for a role without a valid password; see <see cref="ScramVerifier.Mock"/>.</param>
internal sealed class Credentials(Route route, HbaRequest request, string mockSeed)
{
    private ScramKeys? _keys;

    public HbaRequest Request => request;

    /// <summary>
    /// Whether PostgreSQL has asked for the password itself. The gateway does not keep it, so no other backend can follow.
    /// </summary>
    public bool WasRelayed { get; private set; }

    /// <summary>The role's login data if the client's SCRAM exchange ended with a wrong password; otherwise null.</summary>
    public RoleLogin? FailedScram { get; private set; }

    public static RefusedException WrongPassword(string role) =>
        new(SqlStates.InvalidPassword, $"password authentication failed for user \"{role}\"");

    /// <summary>Applies pg_hba.conf to the client's own address, and runs or re-checks SCRAM if its rule demands that.</summary>
    /// <param name="prompt">Null after the login, when the client cannot be asked any more.</param>
    public async Task<HbaDecision> AdmitAsync(RoleLogin login, ClientPrompt? prompt, CancellationToken cancellation)
    {
        var decision = HbaDecision.Of(await HbaMatcher.MatchAsync(login.Rules, request, route.IsLocal, cancellation), login, request);
        if (_keys is not null && decision.ChecksRolePassword)
        {
            // A client that has used SCRAM has shown that it knows the password.
            decision = decision with { Method = LoginMethod.Scram };
        }

        if (decision.Method == LoginMethod.Scram)
        {
            await GetKeysAsync(login, prompt);
        }
        else if (decision.Method == LoginMethod.Relayed && (prompt is null || _keys is not null))
        {
            throw WrongPassword(login.Name);
        }

        return decision;
    }

    /// <summary>The client's keys, if they fit the role's present verifier. A client that has none yet is asked.</summary>
    /// <exception cref="RefusedException">The password is wrong, has changed or has expired.</exception>
    public async Task<ScramKeys> GetKeysAsync(RoleLogin login, ClientPrompt? prompt)
    {
        var verifier = login.ValidUntil < DateTimeOffset.UtcNow ? null : ScramVerifier.Parse(login.Verifier);
        if (_keys is null && prompt is not null)
        {
            _keys = await prompt.ScramAsync(verifier ?? ScramVerifier.Mock(login.Name, mockSeed));
            FailedScram = _keys is null ? login : null;
        }

        if (_keys is null || verifier?.Accepts(_keys.ClientKey) != true)
        {
            throw WrongPassword(login.Name);
        }

        return _keys;
    }

    /// <summary>Passes PostgreSQL's request for a cleartext or MD5 password to the client, and returns its answer.</summary>
    /// <exception cref="RefusedException">The client cannot be asked for that.</exception>
    public Task<Message> RelayAsync(Message passwordRequest, ClientPrompt? prompt)
    {
        // A client that has used SCRAM is never downgraded.
        if (prompt is null || _keys is not null)
        {
            throw BackendLogin.DifferentMethods();
        }

        WasRelayed = true;
        return prompt.AskAsync(passwordRequest.Bytes);
    }
}
