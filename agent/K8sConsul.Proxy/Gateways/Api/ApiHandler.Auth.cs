using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Gateways.Api;

// The step of a request that asks the services of its external authorization guards.
internal sealed partial class ApiHandler
{
    private static bool HasExternalAuth(ApiRule guard) => guard.Policy!.ExternalAuth is not null;

    /// <summary>Each service is asked once, and none sees what another has responded.</summary>
    /// <param name="sent">The request with its tokens.</param>
    /// <returns>Null if all admit the request. It then has their headers.</returns>
    private async ValueTask<LocalReply?> AuthorizeAsync(Exchange exchange, ApiRule[] guards, MessageHead sent, ForwardedOrigin origin)
    {
        List<(AuthService Service, MessageHead Response)> admissions = [];
        foreach (ApiRule guard in guards.Where(HasExternalAuth).DistinctBy(static it => it.Policy!.ExternalAuth))
        {
            AuthService auth = guard.Policy!.ExternalAuth!;
            var kept = new KeepingStream();
            LocalReply? verdict = await AskAsync(exchange, auth, auth.QuestionAbout(sent, exchange.ClientAddress, origin), kept)
                ?? auth.Judge(kept.Response!, kept.Body, sent, origin);
            if (verdict is null)
            {
                admissions.Add((auth, kept.Response!));

                // A service that has renewed a session may no longer accept the old cookie, even if another one refuses now.
                (exchange.Cookies ??= new HeaderList()).AddFrom(kept.Response!.Headers, "Set-Cookie");
            }

            if (Apply(exchange, guard, GuardKinds.ExternalAuth, Attribute(verdict, guard, GuardKinds.ExternalAuth)) is { } refusal)
            {
                return await Refuse(exchange, guard, refusal, denialCode: AuthService.RefusedCode);
            }
        }

        AddIdentities(exchange, admissions);
        return null;
    }

    /// <summary>A header that a service may set and has not set must not keep the client's value, but may keep another service's.</summary>
    private static void AddIdentities(Exchange exchange, List<(AuthService Service, MessageHead Response)> admissions)
    {
        exchange.DropIdentityHeaders([.. admissions.SelectMany(static it => it.Service.ListedHeaders.Concat(it.Service.UnjudgedHeaders))]);
        foreach ((AuthService auth, MessageHead response) in admissions)
        {
            Array.ForEach(auth.JudgedHeaders, exchange.Request.Headers.RemoveOtherSpellings);
            string[] names = auth.IdentityIn(response);
            exchange.DropIdentityHeaders(names);
            Array.ForEach(names, name => exchange.Request.Headers.AddFrom(response.Headers, name));
        }
    }

    /// <returns>Null if the service itself has responded, and the stream has its whole response.</returns>
    private async ValueTask<LocalReply?> AskAsync(Exchange exchange, AuthService auth, MessageHead question, KeepingStream kept)
    {
        if (auth.Target.Error is { } error)
        {
            return LocalReply.InvalidRoute.Because(error);
        }

        try
        {
            return await exchange.WaitAsync(token => CallAsync(exchange.Copy(question, kept), auth.Target, token));
        }
        catch (InterruptedException interrupted)
        {
            return interrupted.Reply;
        }
    }

    private async Task<LocalReply?> CallAsync(Exchange call, ApiTarget target, CancellationToken cancellationToken)
    {
        using (call)
        {
            await using CancellationTokenRegistration end = cancellationToken.Register(() => call.Interrupt(LocalReply.CallerGone));
            LocalReply? failure = await Router.ForwardAsync(call, UpstreamOf(target), target.Overrides);
            if (failure is not null)
            {
                await call.ReplyAsync(failure, this);
            }

            cancellationToken.ThrowIfCancellationRequested();
            if (call.IsDeniedByCallee || failure?.Status == LocalReply.Denied.Status)
            {
                return AuthService.Unavailable.Because($"the sidecar of {target.Backend} refuses the gateway; check its intentions");
            }

            string? cause = failure?.Cause ?? failure?.Text;
            return cause is null ? null : AuthService.Unavailable.Because($"cannot ask {target.Backend}: {cause}");
        }
    }
}
