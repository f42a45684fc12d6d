using System.Net;
using K8sConsul.Gossip;

namespace K8sConsul.Clustering.Tests;

/// <summary>
/// A server is a letter, a colon and its cluster: A, B or C; R and S for two recoveries of A, and Q for one of B; 0 for no ID yet; or
/// nothing for an earlier release. A leading minus marks a failed server, and a leading tilde one that has left. With <c>@a</c> at its end,
/// it has the address of the server a.
/// </summary>
internal static class ServerNotation
{
    public static List<ServerParts> Parse(string servers) => [.. servers.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(One)];

    public static string NamesOf(IEnumerable<ServerParts> servers) => string.Join(' ', servers.Select(static server => server.Name));

    public static string TagOf(string cluster) => cluster switch
    {
        "A" => "000000000000000a",
        "B" => "000000000000000b",
        "C" => "000000000000000c",
        "R" => "000000000000000a.1.00000001",
        "S" => "000000000000000a.1.00000002",
        "Q" => "000000000000000b.1.00000001",
        "0" => ConsulTags.NoCluster,
        "" => string.Empty,
        _ => throw new ArgumentException(cluster),
    };

    private static ServerParts One(string text)
    {
        string[] fields = text.Split(':', '@');
        string name = fields[0].TrimStart('-', '~');
        char host = fields.Length > 2 ? fields[2][0] : name[0];
        return new ServerParts
        {
            Name = name,
            Id = name,
            Datacenter = "dc1",
            RpcAddress = new MemberAddress(new IPAddress([10, 0, 0, (byte)host]), 8300),
            Status = text[0] switch
            {
                '-' => MemberStatus.Failed,
                '~' => MemberStatus.Left,
                _ => MemberStatus.Alive,
            },
            Cluster = TagOf(fields[1]),
            Version = 2,
            Build = new Version(1, 22, 0),
            BuildText = "1.22.0:",
        };
    }
}
