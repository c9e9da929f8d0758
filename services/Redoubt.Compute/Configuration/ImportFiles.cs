using System.Text.Json;
using Redoubt.Control.Imports;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Compute.Configuration;

/// <summary>The two files through which a platform orders an import or export. Either may be missing, appear or change.</summary>
/// <param name="OrderFile">Holds the <see cref="ImportOrder"/>; null: this process takes none.</param>
/// <param name="UriFile">Holds the <see cref="Conninfo"/>.</param>
public sealed record ImportFiles(string? OrderFile, string? UriFile)
{
    /// <summary>The present order; null when there is none.</summary>
    /// <exception cref="FormatException">The file holds something else.</exception>
    public ImportOrder? ReadOrder()
    {
        try
        {
            return ImportOrder.Parse(ConfigurationFiles.One(OrderFile));
        }
        catch (JsonException e)
        {
            throw new FormatException($"{OrderFile} is no order that this release knows: {e.Message}", e);
        }
    }

    /// <summary>The other server; null while the file is missing or empty.</summary>
    /// <exception cref="FormatException">The file holds no URI.</exception>
    public Conninfo? ReadUri()
    {
        string text = ConfigurationFiles.One(UriFile);
        return string.IsNullOrWhiteSpace(text) ? null : Conninfo.Parse(text);
    }
}
