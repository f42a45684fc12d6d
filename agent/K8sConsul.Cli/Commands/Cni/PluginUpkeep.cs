using System.Runtime.Versioning;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>Keeps the plugin chained while the runtime can call it, and installs its files again if they are damaged.</summary>
/// <param name="install">Copies this program to the node.</param>
[SupportedOSPlatform("linux")]
internal sealed class PluginUpkeep(
    NodeConfiguration configuration, PluginFiles files, Probation probation, Func<Task> install, TimeProvider time)
{
    private const string Uncalled = "the runtime has started a pod without calling it, so it seems to have its plugins in another folder";

    private static readonly TimeSpan _repairInterval = TimeSpan.FromMinutes(1);

    private string? _triedListing;
    private string? _damage;
    private long? _repairedAt;

    /// <summary>A configuration that cannot be changed does not stop the service for waiting pods.</summary>
    /// <returns>A line for the log.</returns>
    public async Task<string> StepAsync()
    {
        try
        {
            bool isUncalled = probation.HasFailed(configuration.IsChained);
            if (await DamageAsync() is not { } damage)
            {
                return configuration.Update(isUncalled ? Uncalled : null);
            }

            // The entry is removed first, because copying takes a while.
            string line = configuration.Update("its files are damaged: " + damage);
            await RepairAsync();
            return line;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"Cannot keep the plugin installed: {failure.Message}";
        }
    }

    /// <summary>Makes a trial call whenever a file has changed.</summary>
    private async Task<string?> DamageAsync()
    {
        try
        {
            string listing = files.Listing();
            if (_damage is not null || listing != _triedListing)
            {
                _triedListing = listing;
                await files.TryAsync();
            }

            _damage = null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _damage = failure.Message;
        }

        return _damage;
    }

    private async Task RepairAsync()
    {
        if (_repairedAt is not { } last || time.GetElapsedTime(last) >= _repairInterval)
        {
            _repairedAt = time.GetTimestamp();
            await install();
        }
    }
}
