namespace K8sConsul.Registrator.Containers;

/// <summary>A Docker or Podman engine, as far as it is needed here.</summary>
internal interface IContainerEngine
{
    Task<EngineInfo> ReadInfoAsync(CancellationToken stop);

    /// <summary>The IDs of all containers, those that have ended included.</summary>
    Task<IReadOnlyList<string>> ListAsync(CancellationToken stop);

    /// <returns>Null when it has been removed.</returns>
    Task<Container?> InspectAsync(string id, CancellationToken stop);

    /// <summary>Tells what happens to containers, until the engine ends the stream.</summary>
    /// <param name="since">By the engine's clock. Earlier events are told as far as the engine still has them.</param>
    Task FollowAsync(DateTimeOffset since, Action<ContainerEvent> changed, CancellationToken stop);
}

/// <summary>Something has happened to a container.</summary>
/// <param name="Signal">The signal that the engine has sent to it; null for other events.</param>
/// <param name="At">When it was sent, by the engine's clock.</param>
internal sealed record ContainerEvent(string Id, int? Signal = null, DateTimeOffset At = default);

/// <param name="Id">See <see cref="EngineIdentity"/>.</param>
/// <param name="Now">By the engine's clock.</param>
internal sealed record EngineInfo(string Id, DateTimeOffset Now);

/// <summary>The engine did not answer, or not as expected.</summary>
internal sealed class EngineException(string message, Exception? inner = null) : Exception(message, inner);
