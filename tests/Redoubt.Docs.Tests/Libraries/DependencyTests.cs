using System.Text.RegularExpressions;
using Mono.Cecil;

namespace Redoubt.Docs.Tests.Libraries;

/// <summary>Libraries use only what the architecture page allows them.</summary>
public sealed partial class DependencyTests : IDisposable
{
    private readonly CompiledLibraries _libraries = new();

    [Fact]
    public void Control_does_no_IO()
    {
        // Lambdas and state machines are reached from the methods that they were written in.
        var methods = _libraries.Read("Redoubt.Control").GetTypes().Where(type => !type.FullName.Contains('<'))
            .SelectMany(type => type.Methods).Where(method => !method.Name.Contains('<'));

        var found = IoReachedFrom(methods);

        Assert.True(found.Count == 0, $"Control must leave this I/O to its callers:\n{string.Join('\n', found)}");
    }

    [Theory]
    [InlineData("Redoubt.CommandLine", "Verbs.LoadVerbs`1", "DrawAsync", "System.Console::get_WindowWidth")]
    [InlineData("Redoubt.Postgres", "Libpq.ConninfoArgument", "Read", "System.IO.File::ReadLines")]
    public void IO_is_found_behind_an_await_and_behind_other_calls(string library, string type, string name, string call)
    {
        var methods = _libraries.Read(library).GetType($"{library}.{type}").Methods.Where(method => method.Name == name);

        Assert.Contains(IoReachedFrom(methods), found => found.EndsWith(call, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Redoubt.History", "Redoubt.Migration")]
    [InlineData("Redoubt.Postgres", "Redoubt.")]
    public void A_library_references_nothing_beside_or_above_it(string library, string forbidden) => Assert.DoesNotContain(
        _libraries.Read(library).AssemblyReferences, reference => reference.Name.StartsWith(forbidden, StringComparison.Ordinal));

    public void Dispose() => _libraries.Dispose();

    /// <summary>Follows calls through the product's libraries, but not from an interface to its implementations.</summary>
    private static List<string> IoReachedFrom(IEnumerable<MethodDefinition> roots)
    {
        List<string> found = [];
        HashSet<MethodDefinition> seen = [];
        var pending = new Stack<MethodDefinition>(roots);
        while (pending.TryPop(out var method))
        {
            if (!seen.Add(method))
            {
                continue;
            }

            foreach (var callee in CalleesOf(method))
            {
                string name = $"{callee.DeclaringType.FullName}::{callee.Name}";
                var own = name.StartsWith("Redoubt.", StringComparison.Ordinal) ? callee.Resolve() : null;
                if (Io().IsMatch(name) || own is { IsPInvokeImpl: true })
                {
                    found.Add($"{method.DeclaringType}::{method.Name} calls {name}");
                }
                else if (own is not null)
                {
                    pending.Push(own);
                }
            }
        }

        return found;
    }

    private static IEnumerable<MethodReference> CalleesOf(MethodDefinition method)
    {
        var stateMachine = method.CustomAttributes
            .Where(attribute => attribute.AttributeType.Name.EndsWith("StateMachineAttribute", StringComparison.Ordinal))
            .SelectMany(attribute => ((TypeReference)attribute.ConstructorArguments[0].Value).Resolve().Methods);
        return method.HasBody ? method.Body.Instructions.Select(step => step.Operand).OfType<MethodReference>().Concat(stateMachine) : [];
    }

    [GeneratedRegex("""
        ^(System\.IO\.(File|Directory|Drive|RandomAccess|Stream(Reader|Writer)|Pipes|MemoryMapped|Path::(Exists|GetTemp))
        | System\.(Console|Diagnostics\.Process|Net\.(Dns|Http|Sockets))
        | System\.Environment::(?!get_CurrentManagedThreadId|get_NewLine)
        | Npgsql\. | Grpc\. | k8s\.I?Kubernetes::)
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Io();
}
