namespace Redoubt.Control.Values;

/// <summary>Redoubt's version. Its one source is <c>Version</c> in Directory.Build.props.</summary>
public static class ProductVersion
{
    /// <summary>MAJOR.MINOR.PATCH.</summary>
    public static string Current { get; } = typeof(ProductVersion).Assembly.GetName().Version!.ToString(3);
}
