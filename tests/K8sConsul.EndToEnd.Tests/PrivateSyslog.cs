using System.Net.Sockets;
using System.Text;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>A syslog that only programs behind its <see cref="Launcher"/> see, whatever the machine's own is.</summary>
internal sealed class PrivateSyslog : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
    private readonly byte[] _buffer = new byte[64 * 1024];

    /// <param name="folder">It stands in the place of /run.</param>
    public PrivateSyslog(string folder)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a private /run needs root");
        Directory.CreateDirectory(folder);
        string path = Path.Combine(folder, "syslog");
        _socket.ReceiveTimeout = (int)Eventually.Timeout.TotalMilliseconds;
        _socket.Bind(new UnixDomainSocketEndPoint(path));
        Launcher =
        [
            "unshare", "--mount", "sh", "-c",
            $"mount --bind {folder} /run && if [ -e /dev/log ]; then mount --bind {path} /dev/log; fi && exec \"$@\"", "sh",
        ];
    }

    /// <summary>In front of a program and its arguments; becomes that program.</summary>
    public IReadOnlyList<string> Launcher { get; }

    /// <summary>The next message.</summary>
    public string Receive()
    {
        return Encoding.UTF8.GetString(_buffer, 0, _socket.Receive(_buffer));
    }

    /// <summary>Reads on to a message with this in it.</summary>
    public string ReceiveUntil(string text)
    {
        while (true)
        {
            string message = Receive();
            if (message.Contains(text, StringComparison.Ordinal))
            {
                return message;
            }
        }
    }

    public void Dispose()
    {
        _socket.Dispose();
    }
}
