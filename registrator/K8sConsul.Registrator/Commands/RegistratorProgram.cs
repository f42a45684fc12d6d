using K8sConsul.Contracts;

namespace K8sConsul.Registrator.Commands;

/// <summary>Chooses the command. Without one it is the original program's, so that this one can take its place.</summary>
internal static class RegistratorProgram
{
    public static async Task<int> RunAsync(string[] arguments, Surroundings surroundings, CancellationToken stop)
    {
        try
        {
            switch (arguments)
            {
                case ["pods", .. string[] rest]:
                    return await new PodCommand(surroundings).RunAsync(rest, stop).ConfigureAwait(false);
                case ["sync", .. string[] rest]:
                    return await new SyncCommand(surroundings).RunAsync(rest, stop).ConfigureAwait(false);
                case ["-version" or "--version"]:
                    await surroundings.Output.WriteLineAsync(ConsulVersion.Product, CancellationToken.None).ConfigureAwait(false);
                    return 0;
                default:
                    return await new ContainerCommand(surroundings).RunAsync(arguments, stop).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return 0;
        }
    }
}
