using System.Security.Cryptography;
using K8sConsul.Api;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>The secrets file of <c>cluster init</c>: what a rebuild needs besides a snapshot. Users edit it after a rotation.</summary>
internal sealed record ClusterSecrets(
    string Datacenter, string Domain, string ManagementToken, string GossipKey, string CaCertificate, string CaKey)
{
    private const int CaLifetimeDays = 3653;
    private const int GossipKeyBytes = 32;
    private const int FileBytesMax = 1024 * 1024;

    /// <summary>The CA is valid from yesterday, so that a machine whose clock is behind accepts it.</summary>
    public static ClusterSecrets Create(string datacenter, string domain, DateTimeOffset now)
    {
        IssuedCertificate authority = CertificateAuthority.Create(CaLifetimeDays, permitted: [], now.AddDays(-1));
        string gossipKey = Convert.ToBase64String(RandomNumberGenerator.GetBytes(GossipKeyBytes));
        return new ClusterSecrets(datacenter, domain, Uuid.Create(), gossipKey, authority.Certificate, authority.Key);
    }

    /// <exception cref="CommandFailedException">The file is missing or incomplete. The message quotes nothing from it.</exception>
    public static ClusterSecrets Read(string path)
    {
        byte[] content = GoFile.TryReadAll(path, FileBytesMax, out string error) ?? throw new CommandFailedException(error);
        GoJsonValue json;
        try
        {
            json = GoJsonParser.Parse(content);
        }
        catch (GoJsonException)
        {
            throw new CommandFailedException($"{path} is not a secrets file, because it is not valid JSON.");
        }

        var secrets = new ClusterSecrets(
            Field("Datacenter"), Field("Domain"), Field("ManagementToken"), Field("GossipKey"), Field("CACertificate"), Field("CAKey"));
        return Guid.TryParseExact(secrets.ManagementToken, "D", out _)
            ? secrets
            : throw new CommandFailedException($"The ManagementToken in {path} is not a UUID.");

        string Field(string name) =>
            json.Members.LastOrDefault(member => member.Key == name).Value is { Kind: GoJsonKind.String, Text: { Length: > 0 } text }
                ? text
                : throw new CommandFailedException($"{path} is not a secrets file, because it has no {name}.");
    }

    public string ToJson() => GoJsonText.Of(json =>
    {
        (string Name, string Value)[] fields =
        [
            ("Datacenter", Datacenter), ("Domain", Domain), ("ManagementToken", ManagementToken), ("GossipKey", GossipKey),
            ("CACertificate", CaCertificate), ("CAKey", CaKey),
        ];
        json.BeginObject();
        foreach ((string name, string value) in fields)
        {
            json.Name(name);
            json.String(value);
        }

        json.EndObject();
    }) + "\n";

    /// <summary>Leaves out the secrets, which a record would print.</summary>
    public override string ToString() => $"the secrets of {Datacenter}";
}
