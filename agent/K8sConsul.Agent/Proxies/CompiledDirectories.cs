using System.Runtime.CompilerServices;
using K8sConsul.Agent.Views;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Proxies;

/// <summary>The destinations of the mesh as implicit upstreams, compiled once for each <see cref="CallerProfile"/>. Thread-safe.</summary>
internal sealed class CompiledDirectories
{
    /// <summary>The JSON takes about 1 KB for each destination. Further profiles keep only digests, and encode what they send.</summary>
    private const int EncodedProfilesMax = 4;

    private readonly Lock _gate = new();

    // A compiled directory lives as long as a registration that has used it last.
    private readonly ConditionalWeakTable<ServiceRecord, Compiled> _byCaller = [];

    /// <param name="caller">As it was registered.</param>
    public FeedList Get(ServiceRecord caller, CallerProfile profile, MeshDirectory directory) => Find(caller, profile).At(directory);

    /// <summary>For destinations that a server has listed for one caller. The lists of all callers share their equal items.</summary>
    /// <param name="defaults">Has the <c>proxy-defaults</c> of the state that the list is from.</param>
    public FeedItem[] Get(ServiceRecord caller, CallerProfile profile, IEnumerable<ProxyInput> listed, ProxyInput defaults) =>
        Find(caller, profile).Of(listed, defaults);

    private Compiled Find(ServiceRecord caller, CallerProfile profile)
    {
        if (_byCaller.TryGetValue(caller, out Compiled? last) && last.Profile == profile)
        {
            return last;
        }

        lock (_gate)
        {
            _byCaller.Remove(caller);
            Compiled[] all = [.. _byCaller.Select(static pair => pair.Value).Distinct()];
            Compiled compiled = Array.Find(all, other => other.Profile == profile)
                ?? new Compiled(profile, keepsJson: all.Count(static other => other.KeepsJson) < EncodedProfilesMax);
            _byCaller.Add(caller, compiled);
            return compiled;
        }
    }

    private sealed class Compiled(CallerProfile profile, bool keepsJson)
    {
        // One change wakes all sidecars at once. The first one compiles it, and the others wait for that.
        private readonly Lock _gate = new();
        private readonly WeakPool<(UInt128 Destination, UInt128 Defaults), FeedItem> _listed = new();
        private MeshDirectory? _directory;
        private FeedList _upstreams = FeedList.Empty;

        public CallerProfile Profile => profile;

        public bool KeepsJson => keepsJson;

        /// <summary>Compiles only what differs from the last directory, which may be newer, or that of another token.</summary>
        public FeedList At(MeshDirectory directory)
        {
            lock (_gate)
            {
                if (_directory != directory)
                {
                    _upstreams = CompileChanges(directory);
                    _directory = directory;
                }

                return _upstreams;
            }
        }

        public FeedItem[] Of(IEnumerable<ProxyInput> listed, ProxyInput defaults)
        {
            UInt128 digest = defaults.Entries is [var global] ? ProxyInput.DigestOf(MeshJson.Serialize(global)) : UInt128.Zero;
            return [.. listed.Select(destination => _listed.GetOrAdd((destination.Digest, digest), () => Compile(destination, defaults)))];
        }

        private FeedList CompileChanges(MeshDirectory directory)
        {
            ProxyInput defaults = directory.Defaults;
            IReadOnlyList<ViewChange<ProxyInput>>? changes = _directory is { } last ? directory.Snapshot.ChangesSince(last.Snapshot) : null;
            if (changes is null || changes.Any(static change => change.After?.Kind == ProxyInput.Defaults))
            {
                return new FeedList([.. directory.Destinations.Select(destination => Compile(destination, defaults))]);
            }

            return _upstreams.With([.. changes.Select(change => (change.Key, CompileAfter(change)))]);

            FeedItem? CompileAfter(ViewChange<ProxyInput> change) => change.After is { } after ? Compile(after, defaults) : null;
        }

        private FeedItem Compile(ProxyInput destination, ProxyInput defaults) => keepsJson
            ? new FeedItem(destination.Key, profile.Encode(destination, defaults)) { Frontends = destination.Frontends }
            : new FeedItem(destination.Key, () => profile.Encode(destination, defaults)) { Frontends = destination.Frontends };
    }
}
