using System.Text;
using K8sConsul.Acl;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>Which ConsulKeys resources are valid, and how the entries of a ConfigMap correspond to keys. Pure.</summary>
public static class KeyRules
{
    /// <summary>The keys of a resource are written in one transaction, so that readers never see a part of a change.</summary>
    public const int KeysMax = 128;

    /// <summary>Of keys and values together. In base64 they fit into the 512 KiB of a transaction.</summary>
    public const int BytesMax = 256 * 1024;

    private const int KeyLengthMax = 1024;
    private const int EntryLengthMax = 253;

    /// <summary>The name of an entry cannot contain a slash.</summary>
    private const string Slash = "__";

    /// <exception cref="ReconcileException">The spec is invalid, or its prefix is not granted.</exception>
    public static void Check(ConsulKeysSpec spec, AccessGrant grant)
    {
        bool isMirror = spec.Mode == ConsulKeysSpec.Mirror;
        Require(spec.Prefix.EndsWith('/') && IsPlainPath(spec.Prefix[..^1]), "spec.prefix must be a plain path that ends with a slash");
        Require(!isMirror || spec is { Data: null, From: null }, "with mode Mirror, spec.data and spec.from cannot be set");
        Require(isMirror || (spec.Data is null) != (spec.From is null), "set either spec.data or spec.from");
        Require(isMirror || spec.ConfigMapName is null, "spec.configMapName needs mode Mirror");
        Require(
            spec.From is null or { ConfigMap: null, Secret: not null } or { ConfigMap: not null, Secret: null },
            "spec.from needs either configMap or secret");
        Require(
            spec.Mode == ConsulKeysSpec.Enforce || spec.DeletionPolicy != ConsulKeysSpec.Delete,
            "deletionPolicy Delete needs mode Enforce");
        grant.Require(new AclRule(AclResource.Key, IsPrefix: true, spec.Prefix, isMirror ? AclAccess.Read : AclAccess.Write));
    }

    /// <param name="values">By the part of the key after the prefix.</param>
    /// <returns>The values by their whole keys.</returns>
    /// <exception cref="ReconcileException">A key is invalid, or one transaction cannot hold them.</exception>
    public static Dictionary<string, byte[]> Expand(string prefix, IEnumerable<(string Name, byte[] Value)> values)
    {
        Dictionary<string, byte[]> keys = new(StringComparer.Ordinal);
        foreach ((string name, byte[] value) in values)
        {
            Require(
                IsPlainPath(name) && name.Length <= KeyLengthMax, $"\"{name}\" is not a plain path of at most {KeyLengthMax} characters");
            keys[prefix + name] = value;
        }

        RequireSize(keys.Count, keys.Sum(key => SizeOf(key.Key, key.Value)));
        return keys;
    }

    /// <exception cref="ReconcileException">One resource cannot have that much.</exception>
    public static void RequireSize(int keys, long bytes)
    {
        if (keys > KeysMax || bytes > BytesMax)
        {
            throw TooLarge();
        }
    }

    public static ReconcileException TooLarge() =>
        new("TooLarge", $"a resource can have {KeysMax} keys and {BytesMax / 1024} KiB: divide the keys among several");

    public static long SizeOf(string key, byte[]? value) => Encoding.UTF8.GetByteCount(key) + (value?.Length ?? 0);

    public static string KeyOf(string entry) => entry.Replace(Slash, "/", StringComparison.Ordinal);

    /// <returns>Null if no entry name leads back to this key, so that no two keys get the same entry.</returns>
    public static string? EntryOf(string key)
    {
        string entry = key.Replace("/", Slash, StringComparison.Ordinal);
        bool isValid = entry.Length is > 0 and <= EntryLengthMax && entry != "." && !entry.StartsWith("..", StringComparison.Ordinal)
            && entry.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');
        return isValid && KeyOf(entry) == key ? entry : null;
    }

    /// <summary>Whether a key needs a write. An unchanged value is not written, because its watchers would reload.</summary>
    public static bool NeedsWrite(string mode, byte[] wanted, KvPair? stored) =>
        stored is null || (mode == ConsulKeysSpec.Enforce && !wanted.AsSpan().SequenceEqual(stored.Value));

    /// <summary>HTTP clients would resolve the other paths to different keys, which may be outside of the grant.</summary>
    private static bool IsPlainPath(string path) =>
        !path.Any(char.IsControl) && path.Split('/').All(part => part is not ("" or "." or ".."));

    private static void Require(bool condition, string message)
    {
        if (!condition)
        {
            throw ReconcileException.InvalidSpec(message);
        }
    }
}
