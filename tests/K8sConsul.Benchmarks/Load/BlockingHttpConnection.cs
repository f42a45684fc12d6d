using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace K8sConsul.Benchmarks.Load;

/// <summary>An HTTP/1.1 connection that works on the calling thread alone. One thread can have a request open on each of many.</summary>
internal sealed class BlockingHttpConnection : IDisposable
{
    private const int TimeoutMs = 120_000;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
        ReceiveTimeout = TimeoutMs,
    };

    private readonly Dictionary<string, string> _headers = new(StringComparer.OrdinalIgnoreCase);
    private readonly StreamReader _reader;

    public BlockingHttpConnection(int port)
    {
        _socket.Connect(IPAddress.Loopback, port);

        // Latin-1 has one character for each byte, so lengths in bytes apply to the text.
        _reader = new StreamReader(new NetworkStream(_socket), Encoding.Latin1, detectEncodingFromByteOrderMarks: false, 64 * 1024);
    }

    /// <summary>The headers of the last response.</summary>
    public IReadOnlyDictionary<string, string> Headers => _headers;

    public string Get(string path)
    {
        SendGet(path);
        return Receive();
    }

    public void Put(string path, string body)
    {
        Send(string.Create(
            CultureInfo.InvariantCulture, $"PUT {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {body.Length}\r\n\r\n{body}"));
        Receive();
    }

    public void SendGet(string path) => Send($"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");

    /// <param name="token">An ACL token, or an empty string.</param>
    public (int Status, string Body) Exchange(string method, string path, string body, string token)
    {
        string tokenHeader = token.Length == 0 ? string.Empty : $"X-Consul-Token: {token}\r\n";
        string lengthHeader = method == "GET" ? string.Empty : $"Content-Length: {body.Length}\r\n";
        Send($"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{tokenHeader}{lengthHeader}\r\n{body}");
        return ReceiveAny();
    }

    /// <returns>The body of the next response, whose status must be 200.</returns>
    public string Receive()
    {
        (int status, string body) = ReceiveAny();
        return status == 200 ? body : throw new BenchmarkException($"a request was answered with the status {status}");
    }

    public void Dispose()
    {
        _reader.Dispose();
        _socket.Dispose();
    }

    private static BenchmarkException Closed() => new("the agent closed a connection before the end of a response");

    private void Send(string request) => _socket.Send(Encoding.Latin1.GetBytes(request));

    private (int Status, string Body) ReceiveAny()
    {
        int status = int.Parse(ReadLine().Split(' ')[1], CultureInfo.InvariantCulture);
        _headers.Clear();
        for (string line = ReadLine(); line.Length > 0; line = ReadLine())
        {
            string[] parts = line.Split(':', 2, StringSplitOptions.TrimEntries);
            _headers[parts[0]] = parts[1];
        }

        bool hasLength = _headers.TryGetValue("Content-Length", out string? length);
        return (status, hasLength ? Read(int.Parse(length!, CultureInfo.InvariantCulture)) : ReadChunks());
    }

    private string ReadChunks()
    {
        var body = new StringBuilder();
        int length;
        do
        {
            length = int.Parse(ReadLine(), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            body.Append(Read(length));
            ReadLine();
        }
        while (length > 0);

        return body.ToString();
    }

    private string Read(int length)
    {
        char[] text = new char[length];
        return _reader.ReadBlock(text, 0, length) == length ? new string(text) : throw Closed();
    }

    private string ReadLine() => _reader.ReadLine() ?? throw Closed();
}
