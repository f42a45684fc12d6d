using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Gossip;
using K8sConsul.Posix;

namespace K8sConsul.Agent.Membership;

/// <summary>The keyring on disk: a JSON list of base64 keys, the primary first, readable by its owner only.</summary>
internal static class KeyringFile
{
    /// <summary>A ring has a handful of keys; a larger file is something else.</summary>
    private const int BytesMax = 1024 * 1024;

    /// <summary>The ring to start with: the file's if there is one, else a new one with the configured key, which is then written.</summary>
    /// <returns>Null without encryption.</returns>
    /// <exception cref="KeyringException">The file or the key cannot be used.</exception>
    public static Keyring? LoadOrCreate(string? path, ReadOnlySpan<byte> configuredKey)
    {
        Keyring? keyring = Read(path, configuredKey);
        if (keyring is not null && path is not null && !File.Exists(path))
        {
            try
            {
                OwnerWritable.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
                Save(path, [.. keyring.Keys]);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new KeyringException($"cannot write keyring {path}: {e.Message}", e);
            }
        }

        return keyring;
    }

    /// <summary>As <see cref="LoadOrCreate"/>, but it writes nothing.</summary>
    public static Keyring? Read(string? path, ReadOnlySpan<byte> configuredKey)
    {
        if (path is not null && File.Exists(path))
        {
            return Load(path);
        }

        if (configuredKey.IsEmpty)
        {
            return null;
        }

        return GossipKey.TryCreate(configuredKey, out GossipKey key, out string error)
            ? new Keyring([key])
            : throw new KeyringException("Invalid key: " + error);
    }

    /// <summary>Replaces the file as a whole: after a crash it holds either the old ring or the new one.</summary>
    public static void Save(string path, ImmutableArray<GossipKey> keys)
    {
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json, new JsonWriterOptions { Indented = true, Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            writer.WriteStartArray();
            foreach (GossipKey key in keys)
            {
                writer.WriteStringValue(key.Base64);
            }

            writer.WriteEndArray();
        }

        PrivateFile.Replace(path, json.WrittenSpan);
    }

    private static Keyring Load(string path)
    {
        try
        {
            if (new FileInfo(path).Length > BytesMax)
            {
                throw new KeyringException($"keyring {path} is larger than {BytesMax} bytes");
            }

            GoJsonValue list = GoJsonParser.Parse(FileText.ToUtf8(File.ReadAllBytes(path)));
            if (list.Kind is not (GoJsonKind.Array or GoJsonKind.Null))
            {
                throw new KeyringException($"json: cannot unmarshal {list.GoKind} into Go value of type []string");
            }

            var keys = new List<GossipKey>();
            foreach (GoJsonValue item in list.Items)
            {
                byte[] raw = GoBase64.TryDecode(Encoding.UTF8.GetBytes(JsonDecode.Text(item, string.Empty)), out string error) ?? throw new KeyringException(error);
                keys.Add(GossipKey.TryCreate(raw, out GossipKey key, out error) ? key : throw new KeyringException(error));
            }

            return keys.Count > 0 ? new Keyring(keys) : throw new KeyringException($"no keys present in keyring: {path}");
        }
        catch (Exception e) when (e is GoJsonException or GossipException and not KeyringException)
        {
            // Go reads a file whole and a body as it comes: only the end of the one is an end of "JSON input".
            throw new KeyringException(e is GoJsonException { IsEndOfInput: true } ? "unexpected end of JSON input" : e.Message, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new KeyringException($"open {path}: {OsError.TextOf(e)}", e);
        }
    }
}
