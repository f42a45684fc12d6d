using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Logging.Tests;

public sealed class SyslogSinkTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("syslog-");
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 12, 1, 1, 18, 49, 912, TimeSpan.Zero));

    private string SocketPath => Path.Combine(_folder.FullName, "log");

    public void Dispose()
    {
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("LOCAL0", LogLevel.Trace, 135)]
    [InlineData("LOCAL0", LogLevel.Debug, 134)]
    [InlineData("LOCAL0", LogLevel.Information, 133)]
    [InlineData("LOCAL0", LogLevel.Warning, 132)]
    [InlineData("LOCAL0", LogLevel.Error, 131)]
    [InlineData("LOCAL0", LogLevel.Critical, 131)]
    [InlineData("local7", LogLevel.Error, 187)]
    [InlineData("kern", LogLevel.Error, 3)]
    [InlineData("User", LogLevel.Error, 11)]
    [InlineData("MAIL", LogLevel.Error, 19)]
    [InlineData("DAEMON", LogLevel.Error, 27)]
    [InlineData("AUTH", LogLevel.Error, 35)]
    [InlineData("SYSLOG", LogLevel.Error, 43)]
    [InlineData("LPR", LogLevel.Error, 51)]
    [InlineData("NEWS", LogLevel.Error, 59)]
    [InlineData("UUCP", LogLevel.Error, 67)]
    [InlineData("CRON", LogLevel.Error, 75)]
    [InlineData("AUTHPRIV", LogLevel.Error, 83)]
    [InlineData("FTP", LogLevel.Error, 91)]
    public void Facility_and_level_make_the_priority(string facility, LogLevel level, int priority)
    {
        using Socket syslog = Listen(SocketType.Dgram);
        using LogHub hub = Hub(facility);
        Log(hub, level, "x");
        Assert.Equal($"<{priority}>Dec  1 01:18:49 consul[7]: 2026-12-01T01:18:49.912Z [{NameOf(level)} agent: x\n", Receive(syslog));
    }

    [Theory]
    [InlineData("")]
    [InlineData("local")]
    [InlineData("local8")]
    [InlineData("local10")]
    [InlineData("locala")]
    [InlineData("zz")]
    public void A_facility_that_is_none_is_refused(string facility)
    {
        Assert.False(SyslogSink.TryCreate(Settings(facility), format: null, _time, out _, out string error));
        Assert.StartsWith($"invalid syslog facility: {facility}. Valid facilities are: [KERN USER", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "Dec  1")]
    [InlineData(31, "Dec 31")]
    public void The_time_is_that_of_the_line_in_its_own_zone(int day, string expected)
    {
        using Socket syslog = Listen(SocketType.Dgram);
        using LogHub hub = Hub("USER", static line => line.BareText);
        _time.SetUtcNow(new DateTimeOffset(2026, 12, day, 23, 5, 6, TimeSpan.Zero));
        Log(hub, LogLevel.Information, "x");
        Assert.Equal($"<13>{expected} 23:05:06 consul[7]: x\n", Receive(syslog));
    }

    [Fact]
    public void One_line_is_one_message()
    {
        using Socket syslog = Listen(SocketType.Dgram);
        using LogHub hub = Hub("USER", static line => line.BareText);
        Log(hub, LogLevel.Error, "a\n<0>Dec  1 01:18:49 root: b");
        Log(hub, LogLevel.Error, "c");
        Assert.EndsWith(": a\\n<0>Dec  1 01:18:49 root: b\n", Receive(syslog), StringComparison.Ordinal);
        Assert.EndsWith(": c\n", Receive(syslog), StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_line_is_cut_between_characters()
    {
        using Socket syslog = Listen(SocketType.Dgram);
        using LogHub hub = Hub("USER", static line => line.BareText);
        Log(hub, LogLevel.Error, new string('é', 100_000));
        string message = Receive(syslog);
        Assert.EndsWith("é\n", message, StringComparison.Ordinal);
        Assert.InRange(Encoding.UTF8.GetByteCount(message), (64 * 1024) - 2, 64 * 1024);
    }

    [Fact]
    public void A_syslog_that_takes_streams_is_found_too()
    {
        using Socket listener = Listen(SocketType.Stream);
        using LogHub hub = Hub("USER", static line => line.BareText);
        Log(hub, LogLevel.Error, "a");
        using Socket syslog = listener.Accept();
        Assert.Equal("<11>Dec  1 01:18:49 consul[7]: a\n", Receive(syslog));
    }

    [Fact]
    public void The_first_that_listens_is_used()
    {
        using Socket syslog = Listen(SocketType.Dgram);
        using LogHub hub = Hub(Settings("USER") with { Sockets = [Path.Combine(_folder.FullName, "none"), SocketPath, "/dev/null"] });
        Log(hub, LogLevel.Error, "a");
        Assert.EndsWith(": a\n", Receive(syslog), StringComparison.Ordinal);
    }

    [Fact]
    public void A_syslog_that_was_started_again_loses_nothing()
    {
        using LogHub hub = Restarted(static () => { }, out Socket syslog);
        using (syslog)
        {
            Log(hub, LogLevel.Error, "b");
            Assert.EndsWith(": b\n", Receive(syslog), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Lines_that_were_lost_meanwhile_are_counted_in_syslog_itself()
    {
        LogHub? away = null;
        using LogHub hub = Restarted(
            () =>
            {
                Log(away!, LogLevel.Error, "lost");
                Log(away!, LogLevel.Error, "lost");
                _time.Advance(TimeSpan.FromSeconds(1));
            },
            out Socket syslog,
            made => away = made);
        using (syslog)
        {
            Log(hub, LogLevel.Error, "b");
            Log(hub, LogLevel.Error, "c");
            Assert.Equal("<12>Dec  1 01:18:50 consul[7]: 2 lines of this log were lost: syslog did not take them\n", Receive(syslog));
            Assert.EndsWith(": b\n", Receive(syslog), StringComparison.Ordinal);
            Assert.EndsWith(": c\n", Receive(syslog), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_syslog_that_does_not_read_holds_nobody_up()
    {
        using Socket syslog = Listen(SocketType.Dgram);
        Assert.True(SyslogSink.TryCreate(Settings("USER"), static line => line.BareText, _time, out SyslogSink? sink, out _));
        using var hub = new LogHub(LogLevel.Trace, json: false, _time);
        hub.Add(sink!);
        int written = 0;
        while (sink!.LostLines < 5)
        {
            Log(hub, LogLevel.Error, "x");
            written++;
            Assert.True(written < 1_000_000, "a socket without an end");
        }

        for (int i = 5; i < written; i++)
        {
            Assert.EndsWith(": x\n", Receive(syslog), StringComparison.Ordinal);
        }

        Log(hub, LogLevel.Error, "after");
        Assert.Contains(": 5 lines of this log were lost", Receive(syslog), StringComparison.Ordinal);
        Assert.EndsWith(": after\n", Receive(syslog), StringComparison.Ordinal);
    }

    [Fact]
    public void Nobody_there_is_told_and_found_later()
    {
        Assert.True(SyslogSink.TryCreate(Settings("USER"), format: null, _time, out SyslogSink? sink, out _));
        var output = new MemoryStream();
        var stream = new StreamSink(output);
        stream.Open();
        using var hub = new LogHub(LogLevel.Information, json: false, _time) { FlushTimeout = Eventually.Timeout };
        hub.Add(stream);
        hub.Add(sink!);
        sink!.WarnIfAbsent(hub.CreateLogger("agent"));
        hub.Flush();
        Assert.Equal(
            $"2026-12-01T01:18:49.912Z [WARN]  agent: No syslog listens yet; lines are lost until one does: paths=[{SocketPath}]\n",
            Encoding.UTF8.GetString(output.ToArray()));
        using Socket syslog = Listen(SocketType.Dgram);
        _time.Advance(TimeSpan.FromSeconds(1));
        Log(hub, LogLevel.Error, "x");
        Assert.Contains(": 1 lines of this log were lost", Receive(syslog), StringComparison.Ordinal);
        Assert.EndsWith("agent: x\n", Receive(syslog), StringComparison.Ordinal);
    }

    private static void Log(LogHub hub, LogLevel level, string text)
    {
        hub.CreateLogger("agent").Log(level, default, text, exception: null, static (state, _) => state);
    }

    private static string NameOf(LogLevel level)
    {
        return level switch
        {
            LogLevel.Trace => "TRACE]",
            LogLevel.Debug => "DEBUG]",
            LogLevel.Information => "INFO] ",
            LogLevel.Warning => "WARN] ",
            _ => "ERROR]",
        };
    }

    private static string Receive(Socket syslog)
    {
        byte[] buffer = new byte[256 * 1024];
        syslog.ReceiveTimeout = 60_000;
        return Encoding.UTF8.GetString(buffer, 0, syslog.Receive(buffer));
    }

    /// <summary>A hub that has written to a syslog, which then was away and came back.</summary>
    private LogHub Restarted(Action meanwhile, out Socket syslog, Action<LogHub>? made = null)
    {
        LogHub hub;
        using (Socket former = Listen(SocketType.Dgram))
        {
            hub = Hub("USER", static line => line.BareText);
            made?.Invoke(hub);
            Log(hub, LogLevel.Error, "a");
            Assert.EndsWith(": a\n", Receive(former), StringComparison.Ordinal);
        }

        meanwhile();
        syslog = Listen(SocketType.Dgram);
        return hub;
    }

    private Socket Listen(SocketType type)
    {
        File.Delete(SocketPath);
        var socket = new Socket(AddressFamily.Unix, type, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(SocketPath));
        if (type == SocketType.Stream)
        {
            socket.Listen();
        }

        return socket;
    }

    private SyslogSettings Settings(string facility)
    {
        return new SyslogSettings(facility, "consul") { Sockets = [SocketPath], ProcessId = 7 };
    }

    private LogHub Hub(string facility, Func<LogLine, string>? format = null)
    {
        return Hub(Settings(facility), format);
    }

    private LogHub Hub(SyslogSettings settings, Func<LogLine, string>? format = null)
    {
        Assert.True(SyslogSink.TryCreate(settings, format, _time, out SyslogSink? sink, out string error), error);
        var hub = new LogHub(LogLevel.Trace, json: false, _time) { FlushTimeout = Eventually.Timeout };
        hub.Add(sink!);
        return hub;
    }
}
