using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Configuration;

/// <summary>Reads files to see whether they have changed. One that cannot be read counts as empty.</summary>
internal static class ConfigurationFiles
{
    /// <summary>The contents of all files that configure PostgreSQL and its disk.</summary>
    public static string Read(ComputeOptions options) => string.Join(
        '\0',
        new[] { options.ParametersFile, options.HbaFile, options.SuperuserPasswordFile, options.AppPasswordFile }
            .Concat([options.DeclaredFile, options.DiskSizeFile])
            .Concat(Directory.Exists(options.RolePasswordsDir)
                ? Directory.GetFiles(options.RolePasswordsDir).Order(StringComparer.Ordinal)
                : [])
            .Concat(options.ServerTlsDir is not { } tls ? []
                : new[] { TlsIdentity.CertificateFile, TlsIdentity.KeyFile, TlsIdentity.AuthoritiesFile }
                    .Select(f => Path.Combine(tls, f)))
            .Select(One));

    public static string One(string? path) => TextFile.TryRead(path) ?? "";
}
