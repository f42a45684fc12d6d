using K8sConsul.Contracts.Client;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests;

public sealed class AgentSessionTests : MeshTest
{
    private int _requests;

    [Fact]
    public async Task While_logins_fail_a_step_of_the_wall_clock_does_not_end_the_token()
    {
        string file = Path.GetTempFileName();
        var agent = new ConsulClientOptions { Address = $"127.0.0.1:{await StartServerAsync(LogInOnceAsync)}" };
        await using var session = new AgentSession(agent, new LoginOptions("pods", file, []), Runtime);
        Assert.Equal("secret", await TokenAsync());

        Time.Suspend(TimeSpan.FromDays(2));
        Assert.Equal("secret", await TokenAsync());
        Assert.Equal(2, _requests);

        Time.Advance(TimeSpan.FromDays(1));
        await Assert.ThrowsAsync<ConsulException>(TokenAsync);
        File.Delete(file);

        Task<string?> TokenAsync() => session.TokenAsync(TestContext.Current.CancellationToken).InTimeAsync();
    }

    private Task LogInOnceAsync(HttpContext context)
    {
        const string Token = """{"SecretID":"secret","CreateTime":"2020-01-01T00:00:00Z","ExpirationTime":"2020-01-02T00:00:00Z"}""";
        bool isFirst = Interlocked.Increment(ref _requests) == 1;
        context.Response.StatusCode = isFirst ? 200 : 500;
        return context.Response.WriteAsync(isFirst ? Token : "No cluster leader", context.RequestAborted);
    }
}
