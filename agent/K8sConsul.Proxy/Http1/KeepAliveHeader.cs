using System.Text;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Http1;

/// <summary>Reads <c>Keep-Alive: timeout=5</c>, with which a server says how long it keeps an idle connection.</summary>
internal static class KeepAliveHeader
{
    /// <summary>An idle connection may hold a worker of its server, and one handshake each minute costs little.</summary>
    private const int IdleSecondsMax = 60;

    /// <returns>Zero unless the value has a valid timeout.</returns>
    public static int TimeoutSecondsOf(ReadOnlySpan<byte> value)
    {
        ReadOnlySpan<byte> name = "timeout="u8;
        foreach (Range range in value.Split((byte)','))
        {
            ReadOnlySpan<byte> parameter = HttpSyntax.Trim(value[range]);
            if (parameter.Length > name.Length && Ascii.EqualsIgnoreCase(parameter[..name.Length], name))
            {
                return HttpSyntax.TryParseNumber(parameter[name.Length..], out long seconds) ? (int)Math.Min(seconds, int.MaxValue) : 0;
            }
        }

        return 0;
    }

    /// <summary>How long a connection may be idle before its next request, which must not cross the server's close.</summary>
    /// <remarks>The server's timeout starts before its response has arrived here, and servers count it in whole seconds.</remarks>
    public static TimeSpan IdleTimeoutFor(int timeoutSeconds)
    {
        double marginSeconds = Math.Max(1, timeoutSeconds / 4.0);
        return TimeSpan.FromSeconds(Math.Clamp(timeoutSeconds - marginSeconds, 0, IdleSecondsMax));
    }
}
