using Microsoft.Extensions.Logging;

namespace K8sConsul.Logging.Tests;

public sealed class RotatingLogFileTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("log-");
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddSeconds(1));

    public void Dispose()
    {
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("", "consul-1000000000.log")]
    [InlineData("foo", "foo-1000000000.log")]
    [InlineData("foo.txt", "foo-1000000000.txt")]
    public void Files_are_named_by_their_time(string name, string expected)
    {
        using (LogHub hub = Open(Settings($"{_folder.FullName}/{name}")))
        {
            hub.CreateLogger("agent").ErrorStarting("x");
        }

        Assert.Equal([expected], Names());
        Assert.Equal(
            "1970-01-01T00:00:01.000Z [ERROR] agent: Error starting agent: error=x\n",
            File.ReadAllText(Path.Combine(_folder.FullName, expected)));
    }

    [Theory]
    [InlineData(0, "1000000000 2000000000 3000000000 4000000000 5000000000 6000000000")]
    [InlineData(2, "4000000000 5000000000 6000000000")]
    [InlineData(-1, "6000000000")]
    public void A_full_file_is_followed_by_another(int filesMax, string times)
    {
        LogFileSettings settings = Settings(_folder.FullName + "/") with { RotateBytes = 10, RotateMaxFiles = filesMax };
        using (LogHub hub = Open(settings))
        {
            ILogger logger = hub.CreateLogger("agent");
            for (int i = 0; i < 6; i++)
            {
                logger.ErrorStarting("x");
                _time.Advance(TimeSpan.FromSeconds(1));
            }
        }

        Assert.Equal(times.Split(' ').Select(time => $"consul-{time}.log"), Names());
    }

    [Fact]
    public void Files_that_begin_at_the_same_time_do_not_replace_each_other()
    {
        using (LogHub hub = Open(Settings(_folder.FullName + "/") with { RotateBytes = 10 }))
        {
            for (int i = 0; i < 4; i++)
            {
                hub.CreateLogger("agent").ErrorStarting("x");
            }
        }

        Assert.Equal(4, _folder.GetFiles().Length);
    }

    [Fact]
    public void An_old_file_is_followed_by_another()
    {
        using (LogHub hub = Open(Settings(_folder.FullName + "/")))
        {
            ILogger logger = hub.CreateLogger("agent");
            logger.ErrorStarting("x");
            _time.Advance(TimeSpan.FromHours(23));
            logger.ErrorStarting("x");
            _time.Advance(TimeSpan.FromHours(1));
            logger.ErrorStarting("x");
        }

        Assert.Equal(["consul-1000000000.log", "consul-86401000000000.log"], Names());
    }

    [Fact]
    public void A_file_that_cannot_be_made_is_told()
    {
        Assert.False(RotatingLogFile.TryOpen(Settings("/nonexistent/x/y"), _time, out _, out string error));
        Assert.Equal("open /nonexistent/x/y-1000000000.log: no such file or directory", error);
    }

    private static LogFileSettings Settings(string path)
    {
        return new LogFileSettings(path, "consul.log");
    }

    private LogHub Open(LogFileSettings settings)
    {
        Assert.True(RotatingLogFile.TryOpen(settings, _time, out RotatingLogFile? file, out string error), error);
        var hub = new LogHub(LogLevel.Error, json: false, _time) { FlushTimeout = Eventually.Timeout };
        hub.Add(file!);
        return hub;
    }

    private IEnumerable<string> Names()
    {
        return _folder.GetFiles().Select(file => file.Name).OrderBy(name => name.Length).ThenBy(name => name, StringComparer.Ordinal);
    }
}
