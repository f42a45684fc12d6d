namespace K8sConsul.Mesh.Serialization;

/// <summary>The members of a record that is being decoded. Keys match in any case, with or without underscores.</summary>
public sealed class InputRecord
{
    private const string EnterpriseOnly = ": it is a Consul Enterprise feature";

    private readonly Dictionary<string, KeyValuePair<string, object?>> _unread;
    private readonly string _prefix;
    private readonly DecodeErrors _errors;

    /// <summary>A bit for the length of each key. Most fields are absent, and this spares hashing their names.</summary>
    private readonly ulong _keyLengths;

    internal InputRecord(IEnumerable<KeyValuePair<string, object?>> members, string path, DecodeErrors errors)
    {
        _prefix = path.Length == 0 ? path : path + ".";
        _errors = errors;
        _unread = new(members.TryGetNonEnumeratedCount(out int count) ? count : 0, StringComparer.OrdinalIgnoreCase);
        foreach (KeyValuePair<string, object?> member in members)
        {
            string key = member.Key.Replace("_", string.Empty, StringComparison.Ordinal);
            _keyLengths |= LengthBit(key);
            if (!_unread.TryAdd(key, member))
            {
                errors.BadKey(_prefix + member.Key, ": it is given more than once");
            }
        }
    }

    internal bool IsStrict => _errors.IsStrict;

    public InputValue Field(string name, string? alias = null)
    {
        if (!TryTake(name, out KeyValuePair<string, object?> member) && alias is not null)
        {
            TryTake(alias, out member);
        }

        return new InputValue(member.Value, name, _errors, _prefix);
    }

    internal T Decode<T>()
        where T : IMeshRecord<T>
    {
        T record = T.Decode(this);
        if (_errors.IsStrict)
        {
            RefuseUnread(T.EnterpriseKeys);
            if (record is TenantReference reference)
            {
                RefuseOtherTenant(nameof(reference.Namespace), reference.Namespace);
                RefuseOtherTenant(nameof(reference.Partition), reference.Partition);
            }
        }

        return record;
    }

    internal Dictionary<string, object?> Unread() => new(_unread.Values, StringComparer.Ordinal);

    private static ulong LengthBit(string key) => 1UL << (key.Length % 64);

    private bool TryTake(string name, out KeyValuePair<string, object?> member)
    {
        member = default;
        return _unread.Count > 0 && (_keyLengths & LengthBit(name)) != 0 && _unread.Remove(name, out member);
    }

    private void RefuseUnread(string[] enterpriseKeys)
    {
        foreach ((string name, (string key, object? value)) in _unread)
        {
            bool isTenancy = name.ToLowerInvariant() is "namespace" or "partition";
            if (!isTenancy && !enterpriseKeys.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                _errors.BadKey(_prefix + key);
            }
            else if (!IsBlank(value) && !(isTenancy && value is MeshNames.Default))
            {
                _errors.BadKey(_prefix + key, EnterpriseOnly);
            }
        }
    }

    private void RefuseOtherTenant(string key, string value)
    {
        if (!MeshNames.IsDefaultTenant(value))
        {
            _errors.BadKey(_prefix + key, EnterpriseOnly);
        }
    }

    private static bool IsBlank(object? tree) => tree switch
    {
        IReadOnlyDictionary<string, object?> map => map.Values.All(IsBlank),
        IReadOnlyList<object?> list => list.All(IsBlank),
        _ => MeshTree.IsZero(tree),
    };
}
