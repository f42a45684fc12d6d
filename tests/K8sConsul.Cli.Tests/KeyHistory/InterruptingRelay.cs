using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;

namespace K8sConsul.Cli.Tests.KeyHistory;

/// <summary>Stands between a command and an agent, and lets a test write between the command's read and its transaction.</summary>
internal sealed class InterruptingRelay : IAsyncDisposable
{
    private readonly int _port = Ports.Take();
    private readonly WebApplication _application;
    private readonly HttpClient _agent;
    private readonly Func<int, Task> _beforeTransaction;

    private InterruptingRelay(string agent, Func<int, Task> beforeTransaction)
    {
        _agent = new HttpClient { BaseAddress = new Uri("http://" + agent) };
        _beforeTransaction = beforeTransaction;
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, _port));
        _application = builder.Build();
        _application.Run(RelayAsync);
    }

    public string Address => $"127.0.0.1:{_port}";

    /// <summary>The status of each transaction.</summary>
    public List<int> Statuses { get; } = [];

    /// <param name="beforeTransaction">Gets the number of the transaction, from 1.</param>
    public static async Task<InterruptingRelay> StartAsync(string agent, Func<int, Task> beforeTransaction)
    {
        var relay = new InterruptingRelay(agent, beforeTransaction);
        await relay._application.StartAsync();
        return relay;
    }

    public async ValueTask DisposeAsync()
    {
        await _application.DisposeAsync();
        _agent.Dispose();
    }

    private async Task RelayAsync(HttpContext exchange)
    {
        using var request = new HttpRequestMessage(new HttpMethod(exchange.Request.Method), exchange.Request.GetEncodedPathAndQuery());
        request.Headers.Add("X-Consul-Token", exchange.Request.Headers["X-Consul-Token"].ToString());
        bool isTransaction = exchange.Request.Path == "/v1/txn";
        if (isTransaction)
        {
            request.Content = new StreamContent(exchange.Request.Body);
            await _beforeTransaction(Statuses.Count + 1);
        }

        using HttpResponseMessage response = await _agent.SendAsync(request);
        if (isTransaction)
        {
            Statuses.Add((int)response.StatusCode);
        }

        exchange.Response.StatusCode = (int)response.StatusCode;
        foreach ((string name, IEnumerable<string> values) in response.Headers.Where(static one => one.Key.StartsWith('X')))
        {
            exchange.Response.Headers[name] = values.First();
        }

        await response.Content.CopyToAsync(exchange.Response.Body);
    }
}
