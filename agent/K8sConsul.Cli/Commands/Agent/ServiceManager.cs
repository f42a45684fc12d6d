using System.Net.Sockets;
using System.Text;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Agent;

/// <summary>Tells systemd how far an agent or a proxy is: a unit with <c>Type=notify</c> waits for that.</summary>
/// <param name="address">Of the manager's socket (<c>NOTIFY_SOCKET</c>); null or empty without a manager that waits.</param>
/// <remarks>sd_notify(3). Consul tells it after the first join; an agent that joins nobody would never be ready.</remarks>
internal sealed class ServiceManager(string? address)
{
    public const string Variable = "NOTIFY_SOCKET";

    /// <summary>Null when it was told, or nobody waits; else why not.</summary>
    public string? TryTellReady()
    {
        return TryTell("READY=1");
    }

    /// <summary>For a process that may take the place of the unit's main process.</summary>
    /// <returns>As <see cref="TryTellReady"/>.</returns>
    public string? TryTellReadyAsMain()
    {
        return TryTell($"MAINPID={Environment.ProcessId}\nREADY=1");
    }

    /// <inheritdoc cref="TryTellReady"/>
    public string? TryTellStopping()
    {
        return TryTell("STOPPING=1");
    }

    private string? TryTell(string state)
    {
        if (string.IsNullOrEmpty(address))
        {
            return null;
        }

        try
        {
            // A name in the abstract space is written with an at sign, and begins with a zero byte.
            string path = address[0] == '@' ? '\0' + address[1..] : address;
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTo(Encoding.UTF8.GetBytes(state), new UnixDomainSocketEndPoint(path));
            return null;
        }
        catch (SocketException failure)
        {
            return $"{state} to {address}: {GoNetError.Text(failure.SocketErrorCode)}";
        }
        catch (ArgumentException failure)
        {
            return $"{state} to {address}: {failure.Message}";
        }
    }
}
