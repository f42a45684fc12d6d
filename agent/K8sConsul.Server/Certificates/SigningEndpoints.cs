using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.Modules;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.Timing;

namespace K8sConsul.Server.Certificates;

/// <summary>
/// Signs on the leader. Only the key is taken from a signing request: the name is the one that the route has authorized, and the trust
/// domain and datacenter are this server's.
/// </summary>
internal sealed class SigningEndpoints(
    ServerContext server, CaStateCache states, CaManager manager, CaSigners signers, IngressDnsNames ingressNames)
{
    private readonly RateLimiter _rate = new(server.Time);
    private readonly Lock _serialLock = new();
    private ulong _lastSerial;
    private int _running;

    public async ValueTask<ApiResponse> SignLeafAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        CaEndpoints.RequireEnabled(server);
        string service = request.Argument;
        CaRpc.ValidateServiceName(service);
        if (request.IsFromRemoteDatacenter)
        {
            throw ApiRefusedException.BadRequest("leaves are signed only for agents of the same datacenter");
        }

        await manager.InitializeAsync(cancellationToken).ConfigureAwait(false);

        // A request that cannot succeed must not reserve a serial number, which is a write.
        _ = signers.Of(states.Current);
        LeafProfile.RequireValid(IdentityOf(states.Current, service));
        try
        {
            CheckLimits(states.Current.Settings, Interlocked.Increment(ref _running));
            PublicKey key = ReadKey(request);
            ulong serial = await ReserveSerialAsync(cancellationToken).ConfigureAwait(false);

            // Read the state only after the write, which has proved that this server is the leader and has applied every earlier rotation.
            StateSnapshot state = server.Store.Current;
            CaState ca = states.In(state);
            var gateway = state.ConfigEntry(ConfigEntryKinds.IngressGateway, service).Entry as IngressGatewayEntry;
            IReadOnlyList<string> names = ingressNames.Of(gateway);
            SpiffeId id = IdentityOf(ca, service);
            var leaf = new LeafProfile(id, key, request.Body.ToArray(), ca.Settings.LeafTtl) { DnsNames = names, Serial = serial };
            string pem = await signers.SignLeafAsync(ca, leaf, cancellationToken).ConfigureAwait(false);
            var version = new LeafVersion(CaStatus.IssuerOf(ca.ClusterId, ca.ActiveRoot), CaStatus.Digest(names));
            return CaRpc.Respond(request, new SignedLeaf(pem, version, state.AppliedIndex));
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    public async ValueTask<ApiResponse> SignIntermediateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        CaEndpoints.RequireEnabled(server);
        await manager.InitializeAsync(cancellationToken).ConfigureAwait(false);
        CaState ca = states.Current;
        if (ca.UsesVault ? server.Options.Acl.HasPrimaryElsewhere : ca.HasIntermediate)
        {
            throw ApiRefusedException.Failed("this datacenter does not have the root's key, and cannot sign an intermediate");
        }

        ValueTask<string> signing = signers.Of(ca).SignIntermediateAsync(ReadKey(request), request.Body.ToArray(), cancellationToken);
        return ApiResponse.Text(200, await signing.ConfigureAwait(false));
    }

    private static PublicKey ReadKey(ApiRequest request)
    {
        if (request.Body.Length > SigningProtocol.MessageBytesMax)
        {
            throw ApiRefusedException.BadRequest("the signing request is too large");
        }

        try
        {
            var csr = CertificateRequest.LoadSigningRequest(
                request.Body.ToArray(), HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions);
            return csr.CertificateExtensions.Count == 0 && CaKey.IsSupported(csr.PublicKey)
                ? csr.PublicKey
                : throw ApiRefusedException.BadRequest("the signing request has an unsupported key, or asks for names or other extensions");
        }
        catch (Exception failure) when (failure is CryptographicException or NotSupportedException)
        {
            throw ApiRefusedException.BadRequest("the signing request is damaged, or not signed by its own key");
        }
    }

    private SpiffeId IdentityOf(CaState ca, string service) => SpiffeId.ForService(ca.TrustDomain, server.Options.Datacenter, service);

    private void CheckLimits(CaSettings settings, int running)
    {
        if ((settings.CsrConcurrentMax > 0 && running > settings.CsrConcurrentMax)
            || (settings.CsrPerSecondMax > 0 && !_rate.TryTake(settings.CsrPerSecondMax, (int)Math.Ceiling(settings.CsrPerSecondMax))))
        {
            throw RateRefusals.RefuseSigning();
        }
    }

    /// <summary>
    /// Reserves the next serial number in the log. A number is refused if a higher one reached the log first; the next attempt then uses a
    /// number above both.
    /// </summary>
    private async Task<ulong> ReserveSerialAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ulong serial;
            lock (_serialLock)
            {
                serial = _lastSerial = Math.Max(_lastSerial, server.Store.Current.CaSerial) + 1;
            }

            if ((await server.Log.ApplyAsync(new CaSerialCommand(serial)).ConfigureAwait(false)).Result.Succeeded)
            {
                return serial;
            }
        }
    }
}
