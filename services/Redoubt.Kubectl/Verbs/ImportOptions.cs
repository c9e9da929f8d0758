using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Kubectl.Verbs;

/// <summary>The options of <c>import</c> and <c>export</c>.</summary>
internal static class ImportOptions
{
    public static readonly Option<string?> From = SharedOptions.Source();
    public static readonly Option<string?> To = SharedOptions.Target();
    public static readonly Option<string?> Secret =
        SharedOptions.Text("--secret", "SECRET", "In place of a URI: a Secret with the key uri.");
    public static readonly OptionSet<string[]?> Databases = OptionSets.Databases();
    public static readonly OptionSet<string[]?> Skip = OptionSets.Skip();
    public static readonly Option<bool> Physical = SharedOptions.Physical();
    public static readonly Option<string?> MajorVersion =
        SharedOptions.Text("--postgres", "MAJOR", "Version of a new cluster (default: 17).");
    public static readonly Option<bool> Reverse = SharedOptions.Reverse();
    public static readonly Option<string?> Address = SharedOptions.Address().WithNote("Default: the Service NAME-rw.");

    /// <summary>What the options say of a new import or export, and the URI if no Secret has it yet.</summary>
    public static (ImportSpec Spec, string? Uri) Read(Invocation invocation, Option<string?> server)
    {
        if (invocation.Has(server) == invocation.Has(Secret))
        {
            throw PluginException.Usage($"Name the other server with either {server.Name} URI or --secret SECRET.");
        }

        string? uri;
        try
        {
            uri = invocation.Has(server) ? ConninfoArgument.Read(invocation.Value(server) ?? "") : null;
        }
        catch (FormatException e)
        {
            throw PluginException.Usage(e.Message);
        }

        string[]? databases = invocation.Read(Databases);
        if (databases?.Contains("") == true || (databases is not null && invocation.Has(Physical)))
        {
            throw PluginException.Usage("--databases takes names that commas separate, and does not go with --physical.");
        }

        var spec = new ImportSpec
        {
            SecretName = uri is null ? ObjectName.Checked(UriArgument.Redact(invocation.Value(Secret) ?? ""), "Secret") : "",
            Method = invocation.Has(Physical) ? nameof(ImportMethod.Physical) : null,
            Databases = databases,
            Skip = invocation.Read(Skip),
            Address = AddressIn(invocation),
        };
        return (spec, uri);
    }

    public static string? AddressIn(Invocation invocation) => !invocation.Has(Address) ? null
        : invocation.Value(Address) is { } text && ImportSpec.IsAddress(text) ? text
        : throw PluginException.Usage("--address takes HOST:PORT, such as db.example.com:5432.");

    /// <summary>The name of the cluster; null when it was left out. A URI in its place must not be quoted in an error.</summary>
    public static string? NameIn(string? word) => word is null || ObjectName.IsValid(word) ? word
        : throw PluginException.Usage($"{UserText.Quote(UriArgument.Redact(word))} is not a cluster's name; a URI needs --from or --to.");
}
