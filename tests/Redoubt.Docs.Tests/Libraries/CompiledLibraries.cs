using Mono.Cecil;

namespace Redoubt.Docs.Tests.Libraries;

/// <summary>The product's libraries, as they were built beside this suite.</summary>
internal sealed class CompiledLibraries : DefaultAssemblyResolver
{
    public CompiledLibraries() => AddSearchDirectory(AppContext.BaseDirectory);

    public ModuleDefinition Read(string name) => Resolve(AssemblyNameReference.Parse(name)).MainModule;
}
