using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Loops;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.GatewayApi;

/// <summary>Watches all kinds that <see cref="GatewayApiInput"/> holds, except for Secrets, ConfigMaps and ConsulClusters.</summary>
internal sealed class GatewayApiCache
{
    private readonly KubeApi _api;
    private readonly Action _changed;
    private readonly TimeProvider _time;
    private readonly ILoggerFactory _loggers;
    private readonly List<(Task Synced, Loop Loop)> _informers = [];
    private readonly Informer<GatewayClass> _classes;
    private readonly Informer<KubeGateway> _gateways;
    private readonly Informer<ListenerSet> _listenerSets;
    private readonly Informer<KubeRoute>[] _routes;
    private readonly Informer<ReferenceGrant> _grants;
    private readonly Informer<BackendTlsPolicy> _tlsPolicies;
    private readonly Informer<MeshResource> _meshServices;
    private readonly Informer<MeshResource> _parameters;
    private readonly Informer<MeshResource> _protectionFilters;
    private readonly Informer<MeshResource> _authFilters;
    private readonly Informer<MeshResource> _policies;
    private readonly Informer<MeshResource> _jwtProviders;
    private readonly Informer<MeshResource> _routers;
    private readonly Informer<V1Namespace> _namespaces;
    private readonly Informer<V1Service> _services;
    private readonly Informer<V1EndpointSlice> _slices;
    private readonly Informer<BackendPod> _pods;
    private readonly Informer<V1Deployment> _deployments;
    private readonly DiscoveredSource<GatewayClass> _classSource;

    /// <summary>The Services that the latest plan has used. Null while a plan is being made, when any change may matter.</summary>
    private volatile IReadOnlySet<ObjectKey>? _usedServices;

    /// <param name="changed">It must return at once.</param>
    public GatewayApiCache(KubeApi api, Action changed, TimeProvider time, ILoggerFactory loggers)
    {
        _api = api;
        _changed = changed;
        _time = time;
        _loggers = loggers;
        _classSource = Source(Versions<GatewayClass>("gatewayclasses", "GatewayClass", "v1beta1"));
        _classes = Watch(_classSource);
        _gateways = Watch(Source(Versions<KubeGateway>("gateways", KubeGateway.KindName, "v1beta1")));
        _listenerSets = Watch(Source(Versions<ListenerSet>("listenersets", ListenerSet.KindName)));
        _routes =
        [
            Watch(Source(Versions<KubeRoute>("httproutes", KubeRoute.HttpKind, "v1beta1"))),
            Watch(Source(Versions<KubeRoute>("grpcroutes", KubeRoute.GrpcKind, "v1alpha2"))),
            Watch(Source(Versions<KubeRoute>("tlsroutes", KubeRoute.TlsKind, "v1alpha3", "v1alpha2"))),
            Watch(Source(Versions<KubeRoute>("tcproutes", KubeRoute.TcpKind, "v1alpha2"))),
        ];
        _grants = Watch(Source(Versions<ReferenceGrant>("referencegrants", "ReferenceGrant", "v1beta1")));
        _tlsPolicies = Watch(Source(Versions<BackendTlsPolicy>("backendtlspolicies", "BackendTLSPolicy", "v1alpha3")));
        _tlsPolicies.UnreadableChanged = _ => changed();
        _meshServices = Watch(Source([ExtensionKinds.MeshService]));
        _parameters = Watch(Source([ExtensionKinds.Parameters]));
        _protectionFilters = Watch(Source([ExtensionKinds.ProtectionFilter]));
        _authFilters = Watch(Source([ExtensionKinds.AuthFilter]));
        _policies = Watch(Source([ExtensionKinds.Policy]));
        _jwtProviders = Watch(Source([ExtensionKinds.JwtProvider]));
        _routers = Watch(Source([ResourceKind.Router.Api]));
        _namespaces = Watch(Source([KubeResources.Namespaces]));
        _deployments = Watch(Source([KubeResources.Deployments], new Selection(GatewayParts.SelectorLabel)));
        _services = Watch(Source([KubeResources.Services]), Projections.Trimmed, change => IsUsed(change.Key));
        _slices = Watch(
            Source([KubeResources.EndpointSlices]),
            static slice => Projections.Slice(slice, ServiceEndpoints.ServiceNameLabel),
            change => IsUsed(change.Before) || IsUsed(change.After));
        _pods = Watch(new BackendPodSource(Source([KubeResources.Pods])), static pod => pod, Matters);
    }

    /// <summary>Completes when every kind is listed or known to be missing.</summary>
    /// <remarks>Routers only add warnings, so a role that may not list them stops no Gateway.</remarks>
    public Task Synced => Task.WhenAll(_informers.Select(informer => informer.Synced).Where(synced => synced != _routers.Synced));

    /// <summary>Null while the API server does not have the kind.</summary>
    public KubeResource<GatewayClass>? ClassResource => _classSource.Served;

    public IEnumerable<Loop> Watches => _informers.Select(informer => informer.Loop);

    /// <summary>Until the next call of <see cref="Focus"/>, every change is reported.</summary>
    public GatewayApiInput Snapshot(GatewayApiSettings settings)
    {
        _usedServices = null;
        return new GatewayApiInput(settings)
        {
            Classes = _classes.Objects,
            Gateways = _gateways.Objects,
            ListenerSets = _listenerSets.Objects,
            Routes = [.. _routes.SelectMany(routes => routes.Objects.Values)],
            Grants = [.. _grants.Objects.Values],

            // In this order, a policy that has just become readable is in at least one of the two.
            UnreadableTlsPolicies = _tlsPolicies.Unreadable,
            TlsPolicies = [.. _tlsPolicies.Objects.Values],
            MeshServices = _meshServices.Objects,
            Parameters = _parameters.Objects,
            ProtectionFilters = _protectionFilters.Objects,
            AuthFilters = _authFilters.Objects,
            Policies = _policies.Objects,
            JwtProviders = _jwtProviders.Objects,
            Routers = _routers.Objects,
            Namespaces = _namespaces.Objects,
            Services = _services.Objects,
            Slices = _slices.Objects.Values,
            Pods = _pods.Objects,
            Deployments = _deployments.Objects,
        };
    }

    /// <summary>Stops reporting the changes of the Services, endpoints and pods that no gateway uses.</summary>
    public void Focus(GatewayApiPlan plan) => _usedServices = plan.Services;

    /// <summary>Platforms install their own releases of the CRDs, in which a kind may not have reached v1.</summary>
    private static KubeResource<T>[] Versions<T>(string plural, string kind, params string[] older)
        where T : GatewayApiObject
    {
        bool isNamespaced = typeof(T) != typeof(GatewayClass);
        return [.. older.Prepend("v1").Select(version => new KubeResource<T>(GatewayApiObject.Group, version, plural, kind, isNamespaced))];
    }

    private bool IsUsed(ObjectKey service) => _usedServices?.Contains(service) != false;

    private bool IsUsed(V1EndpointSlice? slice) => slice is not null && IsUsed(ServiceEndpoints.ServiceOf(slice));

    private bool Matters(ObjectChange<BackendPod> change) =>
        (change.Before is null || change.After?.IsLike(change.Before) != true)
        && _usedServices?.Any(service => service.Namespace == change.Key.Namespace) != false;

    private DiscoveredSource<T> Source<T>(KubeResource<T>[] versions, Selection? selection = null)
        where T : class, IKubernetesObject<V1ObjectMeta> => new(_api, versions, selection ?? Selection.All, _time);

    private Informer<T> Watch<T>(DiscoveredSource<T> source)
        where T : class, IKubernetesObject<V1ObjectMeta> => Watch(source, Projections.Trimmed, static _ => true);

    private Informer<T> Watch<T>(IResourceSource<T> source, Func<T, T> reduce, Func<ObjectChange<T>, bool> matters)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var informer = new Informer<T>(source, _time, _loggers.CreateLogger<GatewayApiCache>())
        {
            Reduce = reduce,
            Changed = change =>
            {
                if (matters(change))
                {
                    _changed();
                }
            },
        };
        _informers.Add((informer.Synced, informer.Loop));
        return informer;
    }
}
