using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>The agent whose services are kept.</summary>
internal interface IAgent
{
    Task<AgentState> ReadAsync(CancellationToken stop);

    /// <exception cref="ConsulException">The agent refused, or did not answer.</exception>
    Task WriteAsync(AgentWrite write, CancellationToken stop);
}

/// <summary>An agent behind its HTTP API.</summary>
internal sealed class HttpAgent(ConsulClient client, TimeProvider time) : IAgent
{
    /// <summary>None of the requests is a blocking query.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(10);

    public async Task<AgentState> ReadAsync(CancellationToken stop) =>
        new(await SendAsync(AgentApi.Services(), stop).ConfigureAwait(false), await SendAsync(AgentApi.Checks(), stop).ConfigureAwait(false));

    public Task WriteAsync(AgentWrite write, CancellationToken stop) => write switch
    {
        Deregister deregister => SendAsync(AgentApi.DeregisterService(deregister.ServiceId), stop),
        Register register => SendAsync(AgentApi.RegisterService(register.Registration), stop),
        DropCheck drop => SendAsync(AgentApi.DeregisterCheck(drop.CheckId), stop),
        Report report => SendAsync(
            AgentApi.UpdateCheck(report.Check.CheckId, new CheckUpdate { Status = report.Check.Status, Output = report.Check.Output }), stop),
        _ => throw new System.Diagnostics.UnreachableException($"{write.GetType().Name} is no write"),
    };

    /// <summary>Any answer will do: an agent without a leader can take registrations.</summary>
    public Task PingAsync(CancellationToken stop) => SendAsync(StatusApi.Leader(), stop);

    /// <exception cref="ConsulException">The agent refused, or did not answer.</exception>
    public async Task<T> SendAsync<T>(ConsulRequest<T> request, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(AnswerWithin, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        try
        {
            return (await client.SendAsync(request, either.Token).ConfigureAwait(false)).Value;
        }
        catch (OperationCanceledException waited) when (!stop.IsCancellationRequested)
        {
            throw new ConsulException($"the agent did not answer within {AnswerWithin.TotalSeconds:0} s", waited);
        }
    }
}
