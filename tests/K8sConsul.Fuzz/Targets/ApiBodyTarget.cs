using System.Text;
using System.Text.RegularExpressions;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Server.Acl.Endpoints;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Transactions;
using K8sConsul.State.Commands;

namespace K8sConsul.Fuzz;

/// <summary>Gives the input to the decoders of request bodies. What a decoder accepts must be readable again after it is stored.</summary>
internal static partial class ApiBodyTarget
{
    private const int ValueBytesMax = 512 * 1024;

    private static readonly Action<byte[]>[] _decoders =
    [
        body => AclBody.Token(body),
        body => AclBody.LegacyToken(body),
        body => AclBody.Policy(body),
        body => AclBody.Role(body),
        body => AclBody.TemplateVariables(body),
        body => CaConfigurationJson.Read(body, stored: null),
        body => CheckDefinitionBody.Decode(JsonDecode.Object(body, CheckDefinitionBody.GoType)),
        body => ServiceDefinitionBody.Decode(JsonDecode.Object(body, ServiceDefinitionBody.GoType)),
        body => ApiFields.ReadPreparedQueryRecord(JsonDecode.Object(body, "structs.PreparedQuery"), JsonPlace.Root),
        body => RequireReadableInLog(RegisterBody.DecodeDeregister(body).Command),
        body => RequireReadableInLog(new TxnCommand(TxnBody.Decode(body, "dc1", ValueBytesMax))),
        Register,
        WriteConfigEntry,
    ];

    public static void Run(byte[] input)
    {
        foreach (Action<byte[]> decode in _decoders)
        {
            try
            {
                decode(input);
            }
            catch (Exception failure) when (failure is GoJsonException or ApiRefusedException)
            {
                // The client gets this error.
            }
        }
    }

    /// <summary>The bodies in the conformance scripts. Only those with a new member name are taken, because there are thousands.</summary>
    public static IEnumerable<byte[]> Seeds()
    {
        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (string body in TestData.RequestBodies().OrderByDescending(body => body.Length).Where(body => body.Length < 4096))
        {
            int known = names.Count;
            names.UnionWith(MemberName().Matches(body).Select(match => match.Value));
            if (names.Count > known)
            {
                yield return Encoding.UTF8.GetBytes(body);
            }
        }
    }

    private static void Register(byte[] body)
    {
        RegisterCommand command = RegisterBody.Decode(body, "dc1").Command;
        RegisterBody.Validate(command);
        RequireReadableInLog(command);
    }

    /// <summary>A committed entry that cannot be decoded stops every server.</summary>
    private static void RequireReadableInLog(StateCommand command) =>
        Require.RoundTrip(command.Encode(), entry => StateCommand.Decode(entry).Encode(), isRefusal: _ => false);

    private static void WriteConfigEntry(byte[] body)
    {
        ConfigEntry entry;
        try
        {
            entry = MeshJson.ParseEntry(body).Normalize();
        }
        catch (MeshFormatException)
        {
            return;
        }

        if (entry.Validate() is null)
        {
            byte[] written = MeshJson.Serialize(entry);
            byte[] again = MeshJson.Serialize(MeshJson.ParseEntry(written, strict: false));
            Require.That(again.AsSpan().SequenceEqual(written), "a round trip changed a config entry");
        }
    }

    [GeneratedRegex("""("Kind": ?"[\w-]+|"\w+":)""", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex MemberName();
}
