using System.Net;
using System.Text;
using K8sConsul.Agent.Logging;
using K8sConsul.Logging;
using K8sConsul.Logging.Tests;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Tests.Logging;

public sealed class LogNamesTests
{
    [Fact]
    public void The_framework_s_names_are_hidden_and_its_progress_is_too()
    {
        var output = new MemoryStream();
        var sink = new StreamSink(output);
        sink.Open();
        using var hub = new LogHub(LogLevel.Trace, json: false, new FakeTimeProvider(DateTimeOffset.UnixEpoch), LogNames.Naming);
        hub.Add(sink);
        ILogger log = hub.CreateLogger("Microsoft.AspNetCore.Server.Kestrel");
        log.ShutdownComplete();
        log.MemberJoin("a", IPAddress.Any);
        log.ErrorStarting("x");
        hub.Flush();
        Assert.Equal(
            "1970-01-01T00:00:00.000Z [ERROR] agent.http: Error starting agent: error=x\n", Encoding.UTF8.GetString(output.ToArray()));
    }
}
