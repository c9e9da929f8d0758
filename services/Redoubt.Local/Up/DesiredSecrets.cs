using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Redoubt.Archive;
using Redoubt.Control.Resources;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using static Redoubt.Protocol.Tls.TlsIdentity;

namespace Redoubt.Local.Up;

/// <summary>
/// Turns the Secrets in a manifest's file into a cluster's files. All are checked before <see cref="Save"/> writes any. As in a namespace,
/// a Secret stays when a later file lacks it.
/// </summary>
internal sealed class DesiredSecrets : IDisposable
{
    private const string AccessKey = "AWS_ACCESS_KEY_ID", SecretKey = "AWS_SECRET_ACCESS_KEY", SessionToken = "AWS_SESSION_TOKEN";
    private const string AzureKey = "AZURE_STORAGE_KEY";
    private const string SourcePath = "spec.bootstrap.restore.objectStore";
    private const int LeastRsaBits = 2048;

    private readonly Dictionary<string, string?> _files = [];
    private readonly HashSet<ManifestSecret> _used = [];
    private readonly List<string> _notices = [];
    private readonly Manifest _manifest;
    private readonly ClusterPaths _paths;
    private readonly SecretFolder _folder;
    private readonly DesiredQueries _queries;
    private bool _isSaved;
    private bool _makesFolder;

    /// <param name="request">Must have a manifest. A key that an option names takes precedence over the Secret's.</param>
    /// <param name="existing">Null: the cluster is new.</param>
    /// <param name="isSourceNamed">An option names the source in place of <c>spec.bootstrap</c>.</param>
    /// <exception cref="CliException">A Secret lacks a key, or has a value that cannot be used.</exception>
    public DesiredSecrets(UpRequest request, ClusterSpec? existing, ClusterPaths paths, bool isSourceNamed = false)
    {
        _manifest = request.Manifest!;
        _paths = paths;
        _folder = new SecretFolder(paths);
        _queries = new DesiredQueries(_manifest, _folder, Find);
        var spec = _manifest.Spec;
        if (request.Archive is null && spec.ObjectStore is { } store)
        {
            bool keepsOption = existing is { Archive: { } url, ArchiveKey: { } key } && File.Exists(key)
                && !key.Contains(SecretFolder.Name, StringComparison.Ordinal)
                && DesiredArchive.PlaceOf(url) == DesiredArchive.PlaceOf(store.Url);
            Archive = Reach("spec.objectStore", store, store.UploadLocator(null), request.ArchiveKey is null && !keepsOption);
        }

        if (request.Peer is null && spec.Peer?.ObjectStore is { } peer)
        {
            Peer = Reach("spec.peer.objectStore", peer, peer.Locator(null), request.PeerKey is null);
        }

        // An existing cluster keeps reading its restore source by the URL that it was created with.
        string? reads = existing?.Origin.Store?.Url;
        if (!isSourceNamed && spec.Bootstrap.Restore?.ObjectStore is { } source && (existing is null || reads is not null))
        {
            Source = Reach(SourcePath, source, source.Locator(null), request.RestoreKey is null);
            if (reads?.Contains(SecretFolder.Name, StringComparison.Ordinal) == false && Source.Url != source.Locator(null))
            {
                _notices.Add($"The Secrets of {SourcePath} are not applied: {existing!.Name} was made without them.");
            }
        }

        TakePasswords(existing?.Name ?? request.Name);
        if (request.Tls ?? existing?.WithoutTls != true)
        {
            TakeCertificates(spec.Tls);
        }
    }

    /// <summary>The store of <c>spec.objectStore</c>; null: it is not applied.</summary>
    public Store? Archive { get; }

    /// <summary>The store of <c>spec.bootstrap.restore</c>; null: it is not read.</summary>
    public Store? Source { get; }

    /// <summary>The store of <c>spec.peer</c>; null: it is not applied.</summary>
    public Store? Peer { get; }

    public bool HasAppPassword => _files.ContainsKey(_folder.AppPassword);

    /// <summary>Whether the file has the key of the cluster's own archive. <c>--archive-key</c> then serves only a source.</summary>
    public static bool HasOwnKey(Manifest manifest) =>
        manifest.Spec.ObjectStore?.Encryption() is { } key && ManifestSecret.Find(manifest, key.Name) is not null;

    /// <summary>Notices about the Secrets that are missing or not applied.</summary>
    public IEnumerable<string> Notices(ClusterSpec spec)
    {
        string[] unused = [.. _manifest.Secrets.Except(_used).Select(secret => $"Secret {ManifestNode.Show(secret.Name)}")];
        string?[] notices =
        [
            .. _notices.Distinct(),
            .. _queries.Notices,
            unused is [] ? null
                : $"Not applied, because no field in use names them or an option takes precedence: {string.Join(", ", unused)}.",
            HasAppPassword && spec.AppUser is null ? "The application's password is not applied: write spec.database.owner." : null,
            spec.WithoutTls && _manifest.Spec.Tls is not { SecretName: null, ClientCaSecretName: null }
                ? "spec.tls is not applied: --tls off takes precedence." : null,
        ];
        return notices.OfType<string>();
    }

    /// <returns>Whether a value has changed.</returns>
    public bool Save()
    {
        try
        {
            _isSaved = true;
            _makesFolder = !Directory.Exists(_paths.Folder);
            _queries.Save();
            return _files.Aggregate(false, (isChanged, file) => _folder.Write(file.Key, file.Value) || isChanged);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException($"The Secrets cannot be stored ({e.Message.TrimEnd('.')})", "choose a folder that you can write to.");
        }
    }

    /// <summary>Leaves no value behind if the cluster was not made.</summary>
    public void Dispose()
    {
        if (_isSaved)
        {
            _folder.DeleteIfOrphaned();
        }

        if (_makesFolder && Directory.Exists(_paths.Folder) && !Directory.EnumerateFileSystemEntries(_paths.Folder).Any())
        {
            Directory.Delete(_paths.Folder);
        }
    }

    private ManifestSecret? Find(string? name)
    {
        var secret = name is null ? null : ManifestSecret.Find(_manifest, name);
        _used.UnionWith(secret is null ? [] : [secret]);
        return secret;
    }

    /// <summary>
    /// Stages the keys of the Secret that a field names for <see cref="Save"/>, and returns their folder. Returns null if the field names
    /// no Secret, or the Secret is neither in the file nor stored from an earlier one.
    /// </summary>
    private string? Take(string path, string? name, string otherwise, string[] required, string? optional, Action<ManifestSecret> check)
    {
        if (name is null)
        {
            return null;
        }

        string folder = _folder.Of(name);
        if (Find(name) is { } secret)
        {
            foreach (string key in optional is null ? required : [.. required, optional])
            {
                _files[Path.Combine(folder, key)] = (key == optional ? secret.Optional(key) : secret.Required(key))?.TrimStart('\uFEFF');
            }

            check(secret);
            return folder;
        }

        bool isStored = ManifestSecret.IsName(name) && File.Exists(_paths.Spec) && File.Exists(Path.Combine(folder, required[0]));
        NoticeMissing(path, name, isStored, otherwise);
        return isStored ? folder : null;
    }

    private string? Value(string? folder, string key) => folder is null ? null
        : _files.TryGetValue(Path.Combine(folder, key), out string? value) ? value : SecretFolder.Read(Path.Combine(folder, key));

    private static string Value(ManifestSecret secret, string key) => secret.Optional(key)?.TrimStart('\uFEFF') ?? "";

    /// <summary>The same as <see cref="Take"/> for files that each name their own Secret and key.</summary>
    private string? TakeEntries(
        string path, IReadOnlyList<(string File, KeyReference Source)> files, string otherwise, Action<ManifestSecret, string> check)
    {
        // Each choice of entries has its own folder, so values that were stored for another choice are never used.
        var entries = files.Select(file => $"{file.File} {file.Source.Name} {file.Source.Key}");
        byte[] choice = Encoding.UTF8.GetBytes(string.Join('\n', entries));
        string folder = _folder.Of($"entries_{Convert.ToHexStringLower(SHA256.HashData(choice))[..16]}");
        bool isComplete = true;
        foreach (var (file, source) in files)
        {
            if (Find(source.Name) is { } secret)
            {
                _files[Path.Combine(folder, file)] = secret.Required(source.Key).TrimStart('\uFEFF');
                check(secret, source.Key);
                continue;
            }

            bool isStored = File.Exists(_paths.Spec) && File.Exists(Path.Combine(folder, file));
            NoticeMissing(path, source.Name, isStored, otherwise);
            isComplete &= isStored;
        }

        return isComplete ? folder : null;
    }

    private void NoticeMissing(string path, string name, bool isStored, string otherwise) => _notices.Add(
        $"{path}: the Secret {ManifestNode.Show(name)} is not in {_manifest.File}, so "
        + $"{(isStored ? "its stored values stay in use" : otherwise)}; to supply it, add it there as another document.");

    private string? TakeCredentials(string path, ObjectStoreSpec store)
    {
        const string WithoutAzureKey = $"the variable {AzureKey} gives the key";
        const string WithoutKeys = $"{AccessKey} and {SecretKey} or AWS_PROFILE give the keys";
        return store switch
        {
            { AzureCredentials: not null } => TakeEntries($"{path}.azureCredentials", store.Credentials(), WithoutAzureKey, CheckAzureKey),
            { S3Credentials: not null } => TakeEntries($"{path}.s3Credentials", store.Credentials(), WithoutKeys, CheckCredential),
            _ when store.IsAzure() => Take(
                $"{path}.secretName", store.SecretName, WithoutAzureKey, [AzureKey], null, secret => CheckAzureKey(secret, AzureKey)),
            _ => Take($"{path}.secretName", store.SecretName, WithoutKeys, [AccessKey, SecretKey], SessionToken, CheckCredentials),
        };
    }

    /// <summary>Stages a store's credentials, CA and encryption key, and adds the paths of the first two to its URL.</summary>
    private Store Reach(string path, ObjectStoreSpec store, string url, bool takesKey)
    {
        Add("credentials", TakeCredentials(path, store));
        string withoutCa = store.IsAzure() ? "only the system's CAs are trusted" : "AWS_CA_BUNDLE names the CA";
        string? authorities = store.EndpointCa is { } entry
            ? TakeEntries($"{path}.endpointCA", [(AuthoritiesFile, entry)], withoutCa, CheckAuthorities)
            : Take($"{path}.caSecretName", store.CaSecretName, withoutCa, [AuthoritiesFile], null, CheckAuthorities);
        Add("ca", authorities is null ? null : Path.Combine(authorities, AuthoritiesFile));
        if (!takesKey || store.Encryption() is not { } source || Find(source.Name) is not { } secret)
        {
            return new Store(url, null, null);
        }

        // The key file is named after its contents, so storage that restarts still finds the key that it was started with.
        string key = secret.Required(source.Key).TrimStart('\uFEFF');
        var seal = ObjectSeal.FromText(key)
            ?? throw secret.Refusal(source.Key, "is not a key of 32 bytes; make one with: openssl rand -hex 32");
        string file = Path.Combine(_folder.Of(secret.Name), $"key-{seal.NameOf("file name"u8)[..8]}");
        _files[file] = key;
        return new Store(url, file, seal);

        void Add(string parameter, string? place) => url += place is null ? ""
            : $"{(url.Contains('?') ? '&' : '?')}{parameter}={string.Join('/', place.Split('/').Select(Uri.EscapeDataString))}";
    }

    private void TakePasswords(string cluster)
    {
        var passwords = new DesiredPasswords(_manifest, _paths, cluster, Find);
        passwords.Take();
        _notices.AddRange(passwords.Notices);
        foreach (var (file, text) in passwords.Files)
        {
            _files[file] = text;
        }
    }

    private void TakeCertificates(TlsSpec tls)
    {
        string? server = Take(
            "spec.tls.secretName", tls.SecretName, "the cluster's own CA signs the server certificate", [CertificateFile, KeyFile],
            AuthoritiesFile, CheckCertificate);
        string? clients = Take(
            "spec.tls.clientCASecretName", tls.ClientCaSecretName, "its CAs are not trusted", [AuthoritiesFile], null, CheckAuthorities);
        _files[Path.Combine(_folder.ServerTls, KeyFile)] = Value(server, KeyFile);
        _files[Path.Combine(_folder.ServerTls, CertificateFile)] = Value(server, CertificateFile);
        _files[Path.Combine(_folder.ServerTls, AuthoritiesFile)] = Value(clients ?? server, AuthoritiesFile);
    }

    private static void CheckCredentials(ManifestSecret secret) =>
        Array.ForEach([AccessKey, SecretKey, SessionToken], key => CheckCredential(secret, key));

    private static void CheckCredential(ManifestSecret secret, string key)
    {
        if (Value(secret, key).Trim().Any(char.IsControl))
        {
            throw secret.Refusal(key, "has several lines or a control character; write the value alone, as base64 under data");
        }
    }

    private static void CheckAzureKey(ManifestSecret secret, string key)
    {
        if (!Base64.IsValid(Value(secret, key)))
        {
            throw secret.Refusal(key, "is not an account key; write the key alone under stringData, not a connection string");
        }
    }

    private static void CheckAuthorities(ManifestSecret secret) => CheckAuthorities(secret, AuthoritiesFile);

    private static void CheckAuthorities(ManifestSecret secret, string key)
    {
        using var first = Load(secret, key, "holds no PEM certificate; write the CA's", pem => X509Certificate2.CreateFromPem(pem));
    }

    private static void CheckCertificate(ManifestSecret secret)
    {
        using var certificate = Load(
            secret, CertificateFile, $"is not a PEM certificate whose unencrypted key is {KeyFile}; write such a pair",
            pem => X509Certificate2.CreateFromPem(pem, Value(secret, KeyFile)));
        using var rsa = certificate.GetRSAPublicKey();
        if (rsa?.KeySize < LeastRsaBits)
        {
            throw secret.Refusal(KeyFile, $"has {rsa.KeySize} bits; make one of {LeastRsaBits} at least");
        }

        if (Value(secret, AuthoritiesFile).Length > 0)
        {
            CheckAuthorities(secret);
        }
    }

    private static X509Certificate2 Load(ManifestSecret secret, string key, string problem, Func<string, X509Certificate2> read)
    {
        try
        {
            return read(Value(secret, key));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw secret.Refusal(key, problem);
        }
    }

    /// <summary>How an object store is reached.</summary>
    /// <param name="Url">With the files of its credentials and CA.</param>
    /// <param name="KeyFile">Holds the Secret's encryption key after <see cref="Save"/>; null: no Secret gives one.</param>
    internal sealed record Store(string Url, string? KeyFile, ObjectSeal? Seal);
}
