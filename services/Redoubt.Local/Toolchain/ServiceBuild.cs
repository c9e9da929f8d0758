namespace Redoubt.Local.Toolchain;

/// <summary>Names the build of storage and compute that this program starts, judging by their files.</summary>
internal static class ServiceBuild
{
    /// <summary>The build's name, for reports.</summary>
    public static string Describe() => Describe(RepositoryLayout.Service("Redoubt.Storage"), RepositoryLayout.Service("Redoubt.Compute"));

    /// <summary>The name of the build that these programs are of. A program for the .NET runtime has its assembly beside it.</summary>
    public static string Describe(params string[] programs) =>
        programs.Any(program => File.Exists(program + ".dll")) ? "development build (.NET runtime)" : "release build (Native AOT)";
}
