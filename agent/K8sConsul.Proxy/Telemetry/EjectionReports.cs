using K8sConsul.Outcomes;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>Keeps a job on the board for each upstream that has a failing instance. <c>troubleshoot upstream</c> shows them.</summary>
internal sealed class EjectionReports(JobBoard board)
{
    /// <summary>For one upstream. The text of a job has no room for more.</summary>
    private const int InstancesMax = 8;

    private readonly Lock _lock = new();

    /// <summary>By the subject of the job. An upstream has a source for each of its clusters.</summary>
    private readonly Dictionary<string, List<Source>> _sources = new(StringComparer.Ordinal);

    /// <summary>Asks a source at each report, until it names no instance.</summary>
    /// <param name="subject">The name of the upstream's target, with its place.</param>
    /// <param name="service">The same without its place.</param>
    /// <param name="describe">Gives a text for each failing instance.</param>
    public void Watch(string subject, string service, object source, Func<string[]> describe)
    {
        lock (_lock)
        {
            IEnumerable<Source> others = (_sources.GetValueOrDefault(subject) ?? []).Where(other => other.Identity != source);
            _sources[subject] = [new Source(source, describe), .. others.Take(InstancesMax - 1)];

            // Only the first call names the service, which decides who may see the subject.
            _ = board.Job(JobKinds.Ejection, subject, service);
            board.Probe(JobKinds.Ejection, () => Describe(subject), subject);
        }
    }

    /// <returns>Null once no instance fails. The job is then removed.</returns>
    private string? Describe(string subject)
    {
        lock (_lock)
        {
            List<Source> sources = _sources.GetValueOrDefault(subject) ?? [];
            List<string> texts = [];
            for (int i = sources.Count - 1; i >= 0; i--)
            {
                string[] own = sources[i].Describe();
                texts.InsertRange(0, own);
                if (own.Length == 0)
                {
                    sources.RemoveAt(i);
                }
            }

            if (texts.Count > 0)
            {
                return string.Join("; ", texts.Take(InstancesMax));
            }

            _sources.Remove(subject);
            board.Remove(JobKinds.Ejection, subject);
            return null;
        }
    }

    private sealed record Source(object Identity, Func<string[]> Describe);
}
