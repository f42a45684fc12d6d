using System.Text;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.RemoteJobs;

/// <summary>Follows the keys in which agents tell what becomes of a job.</summary>
/// <param name="wait">For the next key; twice that while a node has not finished.</param>
internal sealed class JobResults(PatientClient client, RemoteJobPlace place, TimeSpan wait, JobReport report, TimeProvider time)
{
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _unfinished = new(StringComparer.Ordinal);
    private int _acknowledged;
    private int _finished;
    private bool _hasFailed;

    /// <returns>False when the command has failed on any node.</returns>
    /// <exception cref="ConsulException">The agent could not be asked.</exception>
    public async Task<bool> FollowAsync(CancellationToken stop)
    {
        long began = time.GetTimestamp();
        long last = began;
        ulong index = 0;
        TimeSpan left = wait;
        while (left > TimeSpan.Zero)
        {
            // Whole milliseconds are what the API counts, and 0 is its default.
            var options = new QueryOptions { WaitIndex = index, WaitTime = TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)) };
            ConsulReply<List<string>> keys = await client.SendAsync(KvApi.Keys(place.Folder + "/", options: options), left, stop).ConfigureAwait(false);
            index = keys.Meta.LastIndex;
            if (await ReadNewAsync(keys.Value, stop).ConfigureAwait(false))
            {
                last = time.GetTimestamp();
            }

            left = (_acknowledged > _finished ? wait * 2 : wait) - time.GetElapsedTime(last);
        }

        report.Completed(_finished, _acknowledged, time.GetElapsedTime(began));
        report.Unfinished(_unfinished);
        return !_hasFailed;
    }

    /// <summary>An agent writes its exit code last, and so it is read last.</summary>
    private async Task<bool> ReadNewAsync(List<string> keys, CancellationToken stop)
    {
        string[] news = [.. keys.Where(_seen.Add).OrderBy(static key => key.EndsWith("/" + RemoteJobPlace.Exit, StringComparison.Ordinal))];
        foreach (string key in news)
        {
            // The job itself has no node's name before its own.
            string[] parts = key[(place.Folder.Length + 1)..].Split('/', 2);
            if (parts is [string node, string name])
            {
                await ReadAsync(key, node, name, stop).ConfigureAwait(false);
            }
        }

        return news.Length > 0;
    }

    private async Task ReadAsync(string key, string node, string name, CancellationToken stop)
    {
        if (name == RemoteJobPlace.Ack)
        {
            _acknowledged++;
            _unfinished.Add(node);
            report.Acknowledged(node);
        }
        else if (name == RemoteJobPlace.Exit)
        {
            string exitCode = Encoding.UTF8.GetString(await ValueOfAsync(key, stop).ConfigureAwait(false));
            _finished++;
            _unfinished.Remove(node);
            _hasFailed |= exitCode != "0";
            report.Finished(node, exitCode);
        }
        else if (name.StartsWith(RemoteJobPlace.Output, StringComparison.Ordinal))
        {
            byte[] piece = await ValueOfAsync(key, stop).ConfigureAwait(false);
            if (piece.Length == 0)
            {
                report.LifeSign(node);
            }
            else
            {
                report.Output(node, piece);
            }
        }
    }

    private async Task<byte[]> ValueOfAsync(string key, CancellationToken stop) =>
        (await client.SendAsync(KvApi.GetRaw(key), stop).ConfigureAwait(false)).Value ?? [];
}
