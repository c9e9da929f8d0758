using System.Security.Cryptography;
using System.Text;
using Redoubt.Compute.Access;
using Redoubt.Compute.Configuration;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Processes;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// PostgreSQL's parameters and pg_hba.conf that are in force: the files, if PostgreSQL accepts them whole, or else the last ones that it
/// did. No server runs with a part of a set, or with defaults in its place.
/// </summary>
/// <remarks>Belongs to the agent, not to one life of PostgreSQL. Not thread-safe: calls follow one another.</remarks>
public sealed class ServerSettings
{
    /// <summary>So often may PostgreSQL end before it is ready, without a parameter that can be blamed, until the whole set is.</summary>
    private const int PatienceWithDeaths = 3;
    private const string LocalTrust = "local all,replication all trust\nhost all,replication all 127.0.0.1/32 trust\nhost all,replication all ::1/128 trust\n";

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(500);

    /// <summary>A refusal can end without a change of the files, as when memory becomes free.</summary>
    private static readonly TimeSpan RetryPeriod = TimeSpan.FromSeconds(30);

    private readonly ComputeOptions _options;
    private readonly ServerStatus _status;
    private readonly ILogger _logger;
    private readonly ParameterTrial _trial;
    private readonly Dictionary<string, RejectedParameter> _condemnedHba = [];
    private readonly Dictionary<Source, int> _deaths = [];
    private byte[] _controlFile = [];
    private Source _taken = new("", LocalTrust);
    private string _running = "";

    /// <summary>The volume's record, which may be that of the volume that it was copied from.</summary>
    private SettingsRecord? _stored;

    /// <summary>What this agent has last run with. A standby cluster has nothing else, because it writes no record.</summary>
    private SettingsRecord? _proven;

    public ServerSettings(ComputeOptions options, OsAccount account, ServerStatus status, ILogger logger)
    {
        _options = options;
        _status = status;
        _logger = logger;
        _trial = new ParameterTrial(options, account);
        Tls = new ServerTls(options, status, logger);
    }

    /// <summary>Certificate and key that clients are shown.</summary>
    public ServerTls Tls { get; }

    /// <summary>In force, or to be in force when PostgreSQL starts.</summary>
    public IReadOnlyDictionary<string, string> InForce { get; private set; } = new Dictionary<string, string>();

    /// <summary>Its pg_hba.conf, without the agent's own lines.</summary>
    public string Hba => _taken.Hba;

    /// <summary>Whether the volume's record has what is in force. A branch keeps none: its cluster accepts stricter sets while it is down.</summary>
    public bool IsRecorded => _options.Branch is not null || _stored == Current;

    /// <summary>PostgreSQL has not started with its pg_hba.conf. The next start takes another one, or says that there is none.</summary>
    public bool IsHbaCondemned => _condemnedHba.ContainsKey(Hba);

    private SettingsRecord Current => new(_options.Volume, _taken.Parameters, _taken.Hba, _running);

    /// <summary>Settles what PostgreSQL starts with. It waits while no set of parameters and rules, or no certificate, is usable.</summary>
    /// <param name="controlFile">Any of this version.</param>
    /// <param name="files">The volume's small files; null for a new cluster.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="ConfigurationException">The server is a history command's, which does not wait.</exception>
    public async Task SettleAsync(
        byte[] controlFile, IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)>? files, CancellationToken cancellationToken)
    {
        _controlFile = controlFile;
        _stored = SettingsRecord.Find(files ?? []);
        var (state, message) = (_status.State, _status.Message);
        while (true)
        {
            string configuration = ConfigurationFiles.Read(_options);
            bool hasCertificate = Tls.Look();
            bool hasSet = await ChooseAsync(isNew: files is null, cancellationToken).ConfigureAwait(false);
            if (hasSet && hasCertificate)
            {
                _status.Set(state, message);
                return;
            }

            string faults = hasSet ? _status.TlsProblem : string.Join("; ", _status.Parameters.Rejected);
            if (_options.Inspects)
            {
                throw new ConfigurationException($"PostgreSQL cannot start until its settings are fixed: {faults}");
            }

            _status.Set(ProcessStates.Failed, $"nobody can log in until the settings are fixed: {faults}");
            bool HasChanged() => ConfigurationFiles.Read(_options) != configuration;
            _ = await Polling.UntilAsync(HasChanged, LookPeriod, RetryPeriod, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Tells in the status what there is to know of the parameters in force, and logs what is new of it.</summary>
    public void Warn(IReadOnlyList<string> warnings)
    {
        foreach (string warning in warnings.Except(_status.ParameterWarnings))
        {
            _logger.ParameterWarning(warning);
        }

        _status.ParameterWarnings = warnings;
    }

    /// <summary>Takes changed files for the running server, when PostgreSQL takes all of them.</summary>
    /// <param name="hbaComplaint">Lets PostgreSQL read the pg_hba.conf that would be in force; answers what it has against it.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>False when something is refused: what was in force stays.</returns>
    public async Task<bool> ChangeAsync(Func<Task<RejectedParameter?>> hbaComplaint, CancellationToken cancellationToken)
    {
        var source = Read();
        if (source == _taken && _status.Parameters.Rejected.Count == 0)
        {
            return true;
        }

        var rejected = await JudgeAsync(source, allocates: false, cancellationToken).ConfigureAwait(false);
        if (rejected.Count == 0 || RevokesTrust(Hba, source.Hba))
        {
            var before = _taken;
            var next = rejected.Count == 0 ? source : before with { Hba = source.Hba };
            RejectedParameter? complaint;
            Take(next);
            try
            {
                complaint = await hbaComplaint().ConfigureAwait(false);
            }
            finally
            {
                Take(before);
            }

            if (complaint is null)
            {
                Take(next);
                _proven = Current with { Running = next.Parameters };
                Tell(source, rejected);
                return rejected.Count == 0;
            }

            rejected = [.. rejected, complaint];
        }

        Tell(source, rejected);
        return false;
    }

    /// <summary>The running server has read what is in force, and keeps the old values of these parameters until a restart.</summary>
    public void Reloaded(IReadOnlyList<string> pendingRestart)
    {
        var kept = ParametersFile.Read(_running).Parameters.Where(IsPending);
        _running = ParametersFile.Write(InForce.Where(parameter => !IsPending(parameter)).Concat(kept));

        bool IsPending(KeyValuePair<string, string> parameter) => pendingRestart.Contains(parameter.Key, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Has the volume keep what a running primary has in force.</summary>
    public async Task RecordAsync(Func<string, byte[], Task> write)
    {
        var record = Current;
        if (!IsRecorded)
        {
            await write(SettingsRecord.Path, record.Encode()).ConfigureAwait(false);
            _stored = record;
        }
    }

    /// <summary>PostgreSQL is ready with what is in force.</summary>
    public void Proven()
    {
        _deaths.Remove(_taken);
        _proven = Current;
    }

    /// <summary>PostgreSQL ended by itself before it was ready.</summary>
    public void Died()
    {
        if (Tls.Died(_status.LastWords))
        {
            return;
        }

        if (_status.LastWords.Contains("pg_hba.conf", StringComparison.Ordinal))
        {
            _condemnedHba[Hba] = new RejectedParameter("pg_hba.conf", "", $"PostgreSQL does not start with it: {_status.LastWords}");
            return;
        }

        _deaths[_taken] = _deaths.GetValueOrDefault(_taken) + 1;
    }

    /// <summary>A rule that admits without a password does not outlast its removal because a parameter is refused.</summary>
    private static bool RevokesTrust(string before, string after) => Trusting(before).Except(Trusting(after)).Any();

    private static IEnumerable<string> Trusting(string hba) =>
        from line in hba.Split('\n')
        let words = line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
        where words is [not "local", _, _, .. var rest] && rest.Contains("trust")
        select string.Join(' ', words);

    /// <summary>PostgreSQL would start with a bad value of these, and then turn sessions away or ignore it.</summary>
    private static bool NeedsTrial(string name) =>
        name is "session_preload_libraries" or "local_preload_libraries" || name.Contains('.', StringComparison.Ordinal);

    /// <summary>Takes the first usable of the files, the last accepted set, and that set without its pending changes.</summary>
    private async Task<bool> ChooseAsync(bool isNew, CancellationToken cancellationToken)
    {
        var source = Read();
        List<Source> sets = [source];

        // The record of another volume or of the past may have weaker rules. A history command's server admits nobody anyway.
        bool isCurrent = _stored?.Volume == _options.Volume && _options.AsOf is null;
        if (((isCurrent || _options.Inspects ? _stored : null) ?? _proven) is { } last)
        {
            string hba = _options.HbaFile is null || RevokesTrust(last.Hba, source.Hba) ? source.Hba : last.Hba;
            sets.AddRange(new Source(last.Parameters, hba), new Source(last.Running, hba));
        }

        List<RejectedParameter> rejected = [];
        List<Source> suspects = [];
        Source? chosen = null;
        foreach (var set in sets.Distinct())
        {
            var faults = await FaultsAsync(set, isTried: isNew || sets.Count > 1, cancellationToken).ConfigureAwait(false);
            rejected.AddRange(faults);
            if (faults.Count == 0 && _deaths.GetValueOrDefault(set) >= PatienceWithDeaths)
            {
                suspects.Add(set);
            }
            else if (faults.Count == 0)
            {
                chosen = set;
                break;
            }
        }

        if (chosen is null && suspects.Count > 0)
        {
            // No set does better, so the settings may not be the cause. Each gets new attempts.
            _deaths.Clear();
            chosen = suspects[0];
        }
        else if (suspects.Count > 0)
        {
            rejected.Add(new RejectedParameter("", "", $"PostgreSQL does not start with these parameters: {_status.LastWords}"));
        }

        Tell(source, [.. rejected.Distinct()]);
        if (chosen is not null)
        {
            Take(chosen);
            _running = ParametersFile.Write(InForce);
        }

        return chosen is not null;
    }

    /// <remarks>A trial of every start would slow each down. Without one, a start that fails is the answer.</remarks>
    private async Task<IReadOnlyList<RejectedParameter>> FaultsAsync(Source set, bool isTried, CancellationToken cancellationToken)
    {
        var (parameters, malformed) = ParametersFile.Read(set.Parameters);
        IReadOnlyList<RejectedParameter> faults = [.. malformed, .. Parameters.Refused(parameters)];
        bool hasFailed = _deaths.ContainsKey(set);
        bool wasAccepted = set.Parameters == _stored?.Parameters || set.Parameters == _taken.Parameters;
        if (hasFailed || (!wasAccepted && (isTried || parameters.Keys.Any(NeedsTrial))))
        {
            faults = await JudgeAsync(set, allocates: hasFailed, cancellationToken).ConfigureAwait(false);
        }

        return _condemnedHba.TryGetValue(set.Hba, out var hba) ? [.. faults, hba] : faults;
    }

    private async Task<IReadOnlyList<RejectedParameter>> JudgeAsync(Source source, bool allocates, CancellationToken cancellationToken)
    {
        _trial.Prepare(_controlFile, allocates);
        var (parameters, malformed) = ParametersFile.Read(source.Parameters);
        var (_, rejected) = await new ParameterJudge(_options.PgVersion, _trial).JudgeAsync(parameters, cancellationToken).ConfigureAwait(false);
        return [.. malformed, .. rejected];
    }

    private void Take(Source source)
    {
        _taken = source;
        InForce = ParametersFile.Read(source.Parameters).Parameters;
    }

    private void Tell(Source source, IReadOnlyList<RejectedParameter> rejected)
    {
        foreach (var parameter in rejected.Except(_status.Parameters.Rejected))
        {
            _logger.ParameterRefused(parameter.ToString());
        }

        _status.Parameters = new ParametersJudgement(source.Hash, rejected);
    }

    private Source Read() => new(
        _options.ParametersFile is { } parameters ? File.ReadAllText(parameters) : "",
        _options.HbaFile is { } hba ? File.ReadAllText(hba) : LocalTrust);

    private sealed record Source(string Parameters, string Hba)
    {
        /// <summary>By which one who wrote the parameters file knows that it was read.</summary>
        public string Hash => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Parameters)));
    }
}
