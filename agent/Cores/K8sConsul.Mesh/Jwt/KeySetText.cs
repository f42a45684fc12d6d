using System.Text;

namespace K8sConsul.Mesh;

/// <summary>Removes the byte order mark with which programs on Windows begin a key set, and which JSON parsers refuse.</summary>
public static class KeySetText
{
    public static ReadOnlySpan<byte> ToUtf8(ReadOnlySpan<byte> content) => content switch
    {
        [0xEF, 0xBB, 0xBF, ..] => content[3..],
        [0xFF, 0xFE, ..] => Encoding.UTF8.GetBytes(Encoding.Unicode.GetString(content[2..])),
        [0xFE, 0xFF, ..] => Encoding.UTF8.GetBytes(Encoding.BigEndianUnicode.GetString(content[2..])),
        _ => content,
    };

    /// <summary>An inline key set is stored without the mark, because release 2.2 would not use the provider.</summary>
    internal static ConfigEntry Normalize(ConfigEntry entry)
    {
        if (JwtProvider.Of(entry)?.Spec is not { JsonWebKeySet.Local: { Jwks.Length: > 0 } local } spec)
        {
            return entry;
        }

        byte[] given = Convert.FromBase64String(local.Jwks);
        ReadOnlySpan<byte> plain = ToUtf8(given);
        if (plain.SequenceEqual(given))
        {
            return entry;
        }

        var source = new JwksSource { Local = local with { Jwks = Convert.ToBase64String(plain) } };
        return ((OpaqueEntry)entry).WithFields(MeshTree.Encode(spec with { JsonWebKeySet = source }));
    }
}
