using K8sConsul.Loops;

namespace K8sConsul.Agent.Hosting;

/// <summary>A loop that runs beside the rest of the agent, from the start of this part to its stop.</summary>
internal sealed class LoopPart(LoopOwner owner, Loop loop) : IAgentPart
{
    private readonly LoopGroup _group = new(owner);

    public string Name => loop.Name;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _group.Start(loop);
        return Task.CompletedTask;
    }

    public Task StopAsync() => _group.StopAsync();
}
