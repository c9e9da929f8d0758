using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Configuration;

/// <summary>Reads the configuration files, so that callers can detect changes. An unreadable file counts as empty.</summary>
internal static class ConfigurationFiles
{
    /// <summary>The contents of all files that configure PostgreSQL and its disk.</summary>
    public static string Read(ComputeOptions options)
    {
        string[] tlsFiles = [TlsIdentity.CertificateFile, TlsIdentity.KeyFile, TlsIdentity.AuthoritiesFile];
        string[] passwords = Directory.Exists(options.RolePasswordsDir) ? Directory.GetFiles(options.RolePasswordsDir) : [];
        string?[] paths =
        [
            options.ParametersFile, options.HbaFile, options.SuperuserPasswordFile, options.AppPasswordFile,
            options.DeclaredFile, options.DiskSizeFile,
            .. passwords.Order(StringComparer.Ordinal),
            .. options.ServerTlsDir is { } tls ? tlsFiles.Select(file => Path.Combine(tls, file)) : [],
        ];
        return string.Join('\0', paths.Select(One));
    }

    public static string One(string? path) => TextFile.TryRead(path) ?? "";
}
