using K8sConsul.Api;

namespace K8sConsul.Server.Dispatch;

/// <summary>Turns the refusals of a route's operation into responses.</summary>
internal static class RouteRefusals
{
    /// <summary>What a read that has failed reports in its headers.</summary>
    public static ReadMeta FailedReadMeta => new(0, KnownLeader: false, TimeSpan.Zero, Consistency: null);

    public static ApiResponse ToResponse(ApiRefusedException refused, ApiRoute route, ApiOperation operation)
    {
        ApiResponse response = refused.ToResponse();
        bool isDeniedAclRead = refused.Status == 403
            && route is { NeedsAcls: true, HasMetaOnFailure: true }
            && operation.Scope == ApiScope.Read;
        return refused.WithReadMeta || isDeniedAclRead ? response.WithMeta(FailedReadMeta) : response;
    }
}
