using System.Net;
using System.Text;

namespace K8sConsul.Contracts.Client.Transport;

/// <summary>Go's error text for a host name that does not resolve.</summary>
internal static class HostLookup
{
    private const string ResolverFile = "/etc/resolv.conf";
    private const int ResolverFileBytesMax = 64 * 1024;

    public static TransportException NoSuchHost(string host) => new($"dial tcp: lookup {host}{OnNameServer(host)}: no such host");

    /// <summary>Go names the server it asked. A name that cannot be one is not looked up at all.</summary>
    private static string OnNameServer(string host)
    {
        foreach (char letter in host)
        {
            if (!char.IsAsciiLetterOrDigit(letter) && letter is not ('-' or '.' or '_'))
            {
                return string.Empty;
            }
        }

        byte[]? text = GoFile.TryReadAll(ResolverFile, ResolverFileBytesMax, out _);
        foreach (string line in Encoding.UTF8.GetString(text ?? []).Split('\n'))
        {
            string[] words = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            if (words.Length > 1 && words[0] == "nameserver" && IPAddress.TryParse(words[1], out IPAddress? server))
            {
                return $" on {new IPEndPoint(server, 53)}";
            }
        }

        return string.Empty;
    }
}
