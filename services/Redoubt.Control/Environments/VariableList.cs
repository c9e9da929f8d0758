using System.Collections;
using System.Globalization;

namespace Redoubt.Control.Environments;

/// <summary>
/// Environment variables in a fixed order, which is part of a pod's hash. A null value leaves a variable unset; an empty one also hides
/// what the process would inherit.
/// </summary>
internal sealed class VariableList : IEnumerable<KeyValuePair<string, string>>
{
    private readonly List<KeyValuePair<string, string>> _variables = [];

    public void Add(string name, string? value)
    {
        if (value is not null)
        {
            _variables.Add(new(name, value));
        }
    }

    public void Add(string name, long? value) => Add(name, value?.ToString(CultureInfo.InvariantCulture));

    public IEnumerator<KeyValuePair<string, string>> GetEnumerator() => _variables.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
