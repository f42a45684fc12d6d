using System.Collections.Immutable;
using K8sConsul.Loops;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways.Terminating;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <summary>Polls the files of links. Kubernetes replaces them by switching a symbolic link, so their content is compared.</summary>
/// <param name="changed">Called after <see cref="Current"/> has changed.</param>
internal sealed class TlsFileWatcher(TlsFileReader reader, TimeProvider time, ItemGuard guard, Action changed)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly WakeSignal _wake = new();
    private volatile IReadOnlyList<TlsFiles> _wanted = [];
    private volatile ImmutableDictionary<TlsFiles, Loaded<TlsMaterial>> _current = [];

    public ImmutableDictionary<TlsFiles, Loaded<TlsMaterial>> Current => _current;

    public void Follow(IEnumerable<TlsFiles> files)
    {
        _wanted = [.. files.Distinct()];
        _wake.Wake();
    }

    public void Reload() => _wake.Wake();

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await _wake.WaitAsync(Interval, time, stop);

            // A slow file system must not hold a thread of the small pool.
            ImmutableDictionary<TlsFiles, Loaded<TlsMaterial>> next =
                await LongWork.RunAsync(ReadAll, CancellationToken.None).WaitAsync(stop);
            if (next.Count != _current.Count || !next.All(_current.Contains))
            {
                _current = next;
                changed();
            }
        }
    }

    private ImmutableDictionary<TlsFiles, Loaded<TlsMaterial>> ReadAll() => _wanted.ToImmutableDictionary(static files => files, Read);

    private Loaded<TlsMaterial> Read(TlsFiles files)
    {
        TlsMaterial? previous = _current.GetValueOrDefault(files)?.Value;
        var loaded = new Loaded<TlsMaterial>(previous, "its files cannot be loaded; the log says why");
        guard.Try(files.CaFile, () => loaded = reader.Read(files, previous));
        return loaded;
    }
}
