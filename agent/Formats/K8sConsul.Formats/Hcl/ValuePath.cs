using System.Globalization;

namespace K8sConsul.Hcl;

/// <summary>
/// Where a value stands in the tree, such as <c>root.service[0].port</c>. Only an error needs the text. Making it for every value
/// would copy a long key once for each value below it.
/// </summary>
internal sealed class ValuePath
{
    private readonly ValuePath? _parent;
    private readonly string? _key;
    private readonly int _index;

    private ValuePath(ValuePath? parent, string? key, int index)
    {
        _parent = parent;
        _key = key;
        _index = index;
    }

    public static ValuePath Root { get; } = new(parent: null, key: null, index: 0);

    public ValuePath Member(string key) => new(this, key, index: 0);

    public ValuePath Item(int index) => new(this, key: null, index);

    public override string ToString()
    {
        var parts = new Stack<string>();
        for (ValuePath path = this; path._parent is not null; path = path._parent)
        {
            parts.Push(path._key is null ? string.Create(CultureInfo.InvariantCulture, $"[{path._index}]") : $".{path._key}");
        }

        return "root" + string.Concat(parts);
    }
}
