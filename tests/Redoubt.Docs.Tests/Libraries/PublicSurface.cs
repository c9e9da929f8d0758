using System.Text.RegularExpressions;
using Mono.Cecil;

namespace Redoubt.Docs.Tests.Libraries;

/// <summary>What other assemblies can use of a library, as text: a line for each type, and an indented one for each member.</summary>
internal static partial class PublicSurface
{
    private const string Indent = "  ";

    public static IEnumerable<string> Of(ModuleDefinition library) =>
        library.GetTypes().Where(IsVisible).OrderBy(type => type.FullName, StringComparer.Ordinal).SelectMany(type =>
            MembersOf(type).Select(member => Indent + Qualifier().Replace(member, "")).Order(StringComparer.Ordinal)
                .Prepend(type.FullName));

    public static IEnumerable<string> Types(IEnumerable<string> lines) => lines.Where(IsType);

    /// <summary>Puts its type before each member, so that the lines of two lists can be compared as sets.</summary>
    public static IEnumerable<string> Qualify(IEnumerable<string> lines)
    {
        string type = "";
        foreach (string line in lines)
        {
            type = IsType(line) ? line : type;
            yield return IsType(line) ? type : type + line;
        }
    }

    private static bool IsType(string line) => !line.StartsWith(Indent, StringComparison.Ordinal);

    private static bool IsVisible(TypeDefinition type) =>
        type.IsPublic || ((type.IsNestedPublic || type.IsNestedFamily) && IsVisible(type.DeclaringType));

    private static IEnumerable<string> MembersOf(TypeDefinition type)
    {
        var bases = type.Interfaces.Select(implemented => implemented.InterfaceType).Append(type.BaseType)
            .Where(parent => parent is { FullName: not "System.Object" }).Select(parent => $": {parent}");
        var fields = type.Fields.Where(field => (field.IsPublic || field.IsFamily) && !field.IsSpecialName).Select(Describe);
        var methods = type.Methods.Where(method => (method.IsPublic || method.IsFamily) && !IsImplied(method)).Select(Describe);
        return bases.Concat(fields).Concat(methods);
    }

    /// <summary>Overrides are listed with their base type. Generated methods of a record or message come with its interfaces.</summary>
    private static bool IsImplied(MethodDefinition method)
    {
        bool isGenerated = method.CustomAttributes.Any(
            attribute => attribute.AttributeType.Name is "CompilerGeneratedAttribute" or "DebuggerNonUserCodeAttribute");
        return (method.IsVirtual && method.IsReuseSlot) || (isGenerated && !method.IsGetter && !method.IsSetter);
    }

    private static string Describe(FieldDefinition field) => field switch
    {
        { DeclaringType.IsEnum: true } => $"{field.Name} = {field.Constant}",
        { IsLiteral: true } => $"const {field.Name}: {field.FieldType}",
        { IsStatic: true } => $"static {field.Name}: {field.FieldType}",
        _ => $"{field.Name}: {field.FieldType}",
    };

    private static string Describe(MethodDefinition method)
    {
        string modifier = method.IsStatic ? "static " : "";
        string generics = method.HasGenericParameters ? $"<{string.Join(',', method.GenericParameters)}>" : "";
        var parameters = method.Parameters.Select(given => $"{given.ParameterType} {given.Name}{(given.IsOptional ? "?" : "")}");
        string result = method.IsSetter && method.ReturnType.IsRequiredModifier ? "init" : method.ReturnType.FullName;
        return $"{modifier}{method.Name}{generics}({string.Join(", ", parameters)}): {result}";
    }

    /// <summary>A namespace, or the number of a type's generic parameters.</summary>
    [GeneratedRegex(@"\b(\w+\.)+|`\d+")]
    private static partial Regex Qualifier();
}
