using Mono.Cecil;

namespace Redoubt.Docs.Tests.Libraries;

/// <summary>The product's libraries, as they were built beside this suite.</summary>
internal sealed class CompiledLibraries : DefaultAssemblyResolver
{
    public CompiledLibraries() => AddSearchDirectory(AppContext.BaseDirectory);

    /// <summary>The projects in <c>services</c> that are no programs.</summary>
    public static IEnumerable<string> Names =>
        from folder in Directory.EnumerateDirectories(Repository.PathOf("services"))
        from project in Directory.EnumerateFiles(folder, "*.csproj")
        where !File.ReadAllText(project).Contains("<OutputType>Exe<", StringComparison.Ordinal)
        select Path.GetFileNameWithoutExtension(project);

    public ModuleDefinition Read(string name) => Resolve(AssemblyNameReference.Parse(name)).MainModule;
}
