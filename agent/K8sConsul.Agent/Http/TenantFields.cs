using System.Text;
using System.Text.Json;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Http;

/// <summary>Finds the fields of a JSON body that name a namespace or a partition, without building the body's values.</summary>
internal static class TenantFields
{
    /// <summary>Every name below fits, also if all its characters are escaped.</summary>
    private const int NameBytesMax = 256;

    /// <summary>The search for the words copies the body to the stack.</summary>
    private const int SearchedBytesMax = 8 * 1024;

    private const string Namespace = "Namespace";

    /// <summary>Each name ends in one of the words that <see cref="MayHaveField"/> looks for.</summary>
    private static readonly string[] _tenantFields = [Namespace, "Partition", "DestinationNamespace", "DestinationPartition"];

    /// <summary>
    /// The members that hold further records. All others are skipped, because the keys of maps such as <c>Meta</c> and <c>Config</c> are
    /// the user's. Config entries have more records, and their decoder refuses a tenant in each.
    /// </summary>
    private static readonly string[] _recordFields =
    [
        "KV", "Node", "Service", "Check", "Checks", "Proxy", "Upstreams", "Connect", "SidecarService", "ServiceChecks", "Failover",
        "Targets", "Policies", "Roles", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies", "TemplateVariables", "BindVars",
    ];

    private static readonly JsonReaderOptions _options = new() { MaxDepth = int.MaxValue };

    /// <param name="skipsNamespace">Whether fields with the name <c>Namespace</c> are left to the caller.</param>
    /// <returns>The name of the first field with another tenant than the default one, or null.</returns>
    public static string? FindOther(ReadOnlySpan<byte> body, bool skipsNamespace)
    {
        if (!MayHaveField(body))
        {
            return null;
        }

        var reader = new Utf8JsonReader(body, _options);
        Span<char> buffer = stackalloc char[NameBytesMax];
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType != JsonTokenType.PropertyName)
                {
                    continue;
                }

                ReadOnlySpan<char> name = NameOf(reader, buffer);
                if (Find(_recordFields, name) is not null)
                {
                    continue;
                }

                reader.Read();
                if (Find(_tenantFields, name) is { } field && !(skipsNamespace && field == Namespace) && !IsDefault(ref reader))
                {
                    return field;
                }

                reader.Skip();
            }
        }
        catch (JsonException)
        {
            // The handler reports a mistake in the words of its route. Like Go, it ignores what follows the first value.
        }

        return null;
    }

    /// <summary>Few bodies contain the words at all. Looking for them is much cheaper than reading the tokens, and cannot throw.</summary>
    private static bool MayHaveField(ReadOnlySpan<byte> body)
    {
        if (body.Length > SearchedBytesMax || !Ascii.IsValid(body) || body.IndexOf(@"\u"u8) >= 0)
        {
            return true;
        }

        Span<byte> text = stackalloc byte[body.Length];
        Ascii.ToLower(body, text, out _);
        int kept = text.IndexOf((byte)'_');
        if (kept >= 0)
        {
            foreach (byte character in text[kept..])
            {
                if (character != '_')
                {
                    text[kept++] = character;
                }
            }

            text = text[..kept];
        }

        return text.IndexOf("namespace"u8) >= 0 || text.IndexOf("partition"u8) >= 0;
    }

    private static bool IsDefault(ref Utf8JsonReader value)
    {
        if (value.TokenType != JsonTokenType.String)
        {
            // It is no name. A resolver may have the failover of a subset under this key.
            return true;
        }

        Span<char> text = stackalloc char[NameBytesMax];
        return TryCopy(ref value, text, out int length) && MeshNames.IsDefaultTenant(text[..length]);
    }

    /// <summary>Without underscores, because some decoders also take names in snake case. It is empty if no field has it.</summary>
    private static ReadOnlySpan<char> NameOf(scoped Utf8JsonReader reader, Span<char> buffer)
    {
        if (!TryCopy(ref reader, buffer, out int length))
        {
            return [];
        }

        int kept = 0;
        foreach (char character in buffer[..length])
        {
            if (character != '_')
            {
                buffer[kept++] = character;
            }
        }

        return buffer[..kept];
    }

    /// <returns>False for a text that is too long, or is not valid Unicode. Go's decoder accepts those.</returns>
    private static bool TryCopy(ref Utf8JsonReader reader, scoped Span<char> buffer, out int length)
    {
        length = 0;
        if (reader.ValueSpan.Length > buffer.Length)
        {
            return false;
        }

        try
        {
            length = reader.CopyString(buffer);
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    private static string? Find(string[] names, ReadOnlySpan<char> name)
    {
        foreach (string known in names)
        {
            if (name.Equals(known, StringComparison.OrdinalIgnoreCase))
            {
                return known;
            }
        }

        return null;
    }
}
