using System.Net;
using System.Net.Sockets;
using System.Numerics;
using System.Text;
using K8sConsul.Cli.Commands.Proxy;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Proxy.Redirection;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>
/// The rules that a pod asks its node for, as <see cref="RedirectFlags"/> with spaces between them. The plugin finds this text in an
/// annotation. A pod that the plugin has missed sends it to whoever connects to <see cref="Address"/>, and gets an error or nothing back.
/// Pods and nodes of different releases share the text, the address and the marker, so none of them may change.
/// </summary>
internal static class RuleRequest
{
    /// <summary>The injector's longest, with 256 items in each list, has less than 48 KiB.</summary>
    public const int BytesMax = 64 << 10;

    /// <summary>An abstract address, which exists once in each network namespace.</summary>
    public static UnixDomainSocketEndPoint Address => new("\0k8sconsul-cni");

    /// <exception cref="FormatException">A flag or a value is invalid.</exception>
    public static RedirectRules Parse(string text)
    {
        if (text.Length > BytesMax)
        {
            throw new FormatException($"the flags are longer than {BytesMax} bytes");
        }

        var set = new FlagSet();
        var flags = new RedirectFlags(set);
        if (set.Parse(text.Split(' ')) is { IsParsed: false } refused)
        {
            throw new FormatException(refused.Error);
        }

        if (set.Arguments is [var extra, ..])
        {
            throw new FormatException($"\"{extra}\" is not a flag");
        }

        RedirectRules rules = flags.ToRules() with { Marker = MarkerOf(text) };

        // Rendering checks the values of both families.
        _ = rules.Render(AddressFamily.InterNetwork, string.Empty);
        return rules;
    }

    /// <summary>
    /// An address in 127.128.0.0/9 that depends on the text, so that a pod does not take the rules of an outdated annotation for its own.
    /// It is even, and so never the broadcast address.
    /// </summary>
    private static IPAddress MarkerOf(string text)
    {
        uint sum = Encoding.UTF8.GetBytes(text).Aggregate(uint.MaxValue, static (crc, next) => BitOperations.Crc32C(crc, next));
        byte[] address = [127, (byte)((sum >> 16) | 0x80), (byte)(sum >> 8), (byte)(sum & 0xFE)];
        return new IPAddress(address);
    }
}
