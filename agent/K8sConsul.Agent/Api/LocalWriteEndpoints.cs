using K8sConsul.Acl;
using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Agent.Local;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Catalog;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Api;

/// <summary>The writes to the agent's own services and checks: registration, TTL updates and maintenance mode.</summary>
internal sealed class LocalWriteEndpoints(LocalRegistry registry, AntiEntropy sync, DataGauge data, string nodeName)
{
    /// <summary>The objects of a service or a check, with its timer or its probe.</summary>
    private const int RecordBytes = 2048;

    /// <summary>A text takes twice its encoded size, and a short one has a header that is larger than itself.</summary>
    private const int BytesPerBodyByte = 3;

    // Held from authorization to change, so that no other request gives the ID a new owner in between.
    private readonly Lock _lock = new();

    public IEnumerable<ApiRoute> Routes()
    {
        var writesService = Permission.CheckedByHandler(AclAccess.Write, AclResource.Service);
        var writesCheck = Permission.CheckedByHandler(AclAccess.Write, AclResource.Service, AclResource.Node);
        var writesNode = Permission.To(AclAccess.Write, AclResource.Node, _ => nodeName);
        return
        [
            new("/v1/agent/service/register", Put(writesService, RegisterServiceAsync).WithExamples(LocalWriteExamples.RegisterService)),
            OfService("/v1/agent/service/deregister/", Change(writesService, DeregisterService), LocalWriteExamples.DeregisterService),
            OfService("/v1/agent/service/maintenance/", Put(writesService, ServiceMaintenanceAsync), LocalWriteExamples.ServiceMaintenance),
            new("/v1/agent/maintenance", Change(writesNode, NodeMaintenance).WithExamples(LocalWriteExamples.NodeMaintenance)),
            new("/v1/agent/check/register", Put(writesCheck, RegisterCheckAsync).WithExamples(LocalWriteExamples.RegisterCheck)),
            OfCheck("/v1/agent/check/deregister/", Change(writesCheck, DeregisterCheck), LocalWriteExamples.DeregisterCheck),
            OfCheck("/v1/agent/check/pass/", Report(writesCheck, r => Update(r, CheckStatus.Passing)), LocalWriteExamples.Report),
            OfCheck("/v1/agent/check/warn/", Report(writesCheck, r => Update(r, CheckStatus.Warning)), LocalWriteExamples.Report),
            OfCheck("/v1/agent/check/fail/", Report(writesCheck, r => Update(r, CheckStatus.Critical)), LocalWriteExamples.Report),
            OfCheck("/v1/agent/check/update/", Report(writesCheck, UpdateFromBody), LocalWriteExamples.Update),
        ];
    }

    private ApiRoute OfService(string path, ApiOperation operation, RequestExample[] examples) =>
        new(path, operation.WithExamples(examples)) { HasName = HasService };

    private ApiRoute OfCheck(string path, ApiOperation operation, RequestExample[] examples) =>
        new(path, operation.WithExamples(examples)) { HasName = HasCheck };

    private ApiOperation Change(Permission permission, Func<ApiRequest, ApiResponse> handler) =>
        Put(permission, (request, cancellationToken) => registry.ChangeAsync(() => handler(request), cancellationToken));

    /// <summary>The report of a TTL check takes effect without waiting behind the changes.</summary>
    private ApiOperation Report(Permission permission, Func<ApiRequest, ApiResponse> handler) => Put(permission, async (request, _) =>
    {
        ApiResponse response = handler(request);
        if (response.Status == 200)
        {
            await registry.SaveReportsAsync().ConfigureAwait(false);
        }

        return response;
    });

    /// <summary>A change is sent to the servers before the response, so that a read of the catalog that follows finds it.</summary>
    private ApiOperation Put(Permission permission, Func<ApiRequest, CancellationToken, Task<ApiResponse>> handler) =>
        new("PUT", ApiScope.Agent, permission, async (request, cancellationToken) =>
        {
            ApiResponse response = await handler(request, cancellationToken).ConfigureAwait(false);
            if (response.Status == 200)
            {
                await sync.FlushAsync(cancellationToken).ConfigureAwait(false);
            }

            return response;
        });

    private bool HasService(string id) => registry.State.Current.Services.ContainsKey(id);

    private bool HasCheck(string id) => registry.State.Current.Checks.ContainsKey(id);

    private async Task<ApiResponse> RegisterServiceAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ServiceDefinition definition = Decode(request, ServiceDefinitionBody.GoType, static body => ServiceDefinitionBody.Decode(body));

        // What is wrong in itself is refused before rights are asked for.
        if ((definition.Validate() ?? Sidecars.Validate(definition)) is { } wrong)
        {
            throw ApiRefusedException.BadRequest(wrong);
        }

        // Only a caller with rights may make others give way.
        Authorize(request, definition);
        bool replaces = HasService(definition.Id) && Enumerable.Range(0, definition.Checks.Length).Select(definition.CheckId).All(HasCheck);
        await AdmitAsync(request.Body.Length, records: 1 + definition.Checks.Length, replaces).ConfigureAwait(false);
        return await registry.ChangeAsync(() => RegisterService(request, definition), cancellationToken).ConfigureAwait(false);
    }

    /// <exception cref="ApiRefusedException">503: the agent's data is full.</exception>
    private ValueTask AdmitAsync(int textBytes, int records, bool replaces) =>
        data.GrowForRegistrationAsync(((long)textBytes * BytesPerBodyByte) + ((long)records * RecordBytes), replaces);

    private ApiResponse RegisterService(ApiRequest request, ServiceDefinition definition)
    {
        bool replace = request.Query.Has("replace-existing-checks") && request.Query["replace-existing-checks"] is "" or "true";
        lock (_lock)
        {
            Authorize(request, definition);
            return Answer(registry.RegisterService(
                definition with { Token = definition.Token.Length > 0 ? definition.Token : request.Token },
                RegistrationSource.Api,
                replace));
        }
    }

    private void Authorize(ApiRequest request, ServiceDefinition definition)
    {
        if (CatalogAuthorizerOf(request) is { } authorizer)
        {
            Authorize(authorizer, definition);
            AuthorizeLeftOut(request, definition.Id);
            if (Sidecars.Preview(definition) is { } sidecar)
            {
                Authorize(authorizer, sidecar);
                AuthorizeLeftOut(request, sidecar.Id);
            }
        }
    }

    /// <summary>A saved service that did not fit at the start still belongs to its owner.</summary>
    private void AuthorizeLeftOut(ApiRequest request, string id)
    {
        if (registry.FindLeftOut(id) is { } name)
        {
            CatalogAuthorizerOf(request)?.SetService(new ServiceRecord { Node = nodeName, Id = id, Service = name });
        }
    }

    private void Authorize(CatalogAuthorizer authorizer, ServiceDefinition definition)
    {
        authorizer.SetService(definition.ToRecord(nodeName));
        for (int i = 0; i < definition.Checks.Length; i++)
        {
            authorizer.SetCheck(new CheckRecord { Node = nodeName, CheckId = definition.CheckId(i), ServiceId = definition.Id });
        }
    }

    private ApiResponse DeregisterService(ApiRequest request)
    {
        if (request.Argument.Length == 0)
        {
            return ApiResponse.Text(500, "ServiceID missing");
        }

        lock (_lock)
        {
            CatalogAuthorizerOf(request)?.ChangeService(nodeName, request.Argument);
            AuthorizeLeftOut(request, request.Argument);
            if (registry.State.Current.SidecarOf(request.Argument) is { } sidecar)
            {
                CatalogAuthorizerOf(request)?.ChangeService(nodeName, sidecar.Id);
            }
            else if (registry.FindLeftOutSidecar(request.Argument) is { } leftOut)
            {
                AuthorizeLeftOut(request, leftOut);
            }

            bool wasRegistered = registry.DeregisterService(request.Argument, request.Token);
            return ApiResponse.Empty().WithWarnings(wasRegistered ? null : NothingDeregistered("service", request.Argument));
        }
    }

    private async Task<ApiResponse> RegisterCheckAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        CheckDefinition definition = Decode(request, CheckDefinitionBody.GoType, static body => CheckDefinitionBody.Decode(body));
        if (ServiceRules.Check(definition.Record) is { } wrong)
        {
            throw ApiRefusedException.BadRequest(wrong);
        }

        CheckRecord check = definition.Record with { Node = nodeName, CheckId = definition.Id.Length > 0 ? definition.Id : definition.Name };
        Authorize(request, check);
        await AdmitAsync(request.Body.Length, records: 1, replaces: HasCheck(check.CheckId)).ConfigureAwait(false);
        return await registry.ChangeAsync(() => RegisterCheck(request, definition, check), cancellationToken).ConfigureAwait(false);
    }

    private void Authorize(ApiRequest request, CheckRecord check)
    {
        if (check.ServiceId.Length > 0 && !HasService(check.ServiceId))
        {
            throw new ApiRefusedException(404, $"ServiceID {GoText.Quote(check.ServiceId)} does not exist");
        }

        CatalogAuthorizerOf(request)?.SetCheck(check);
    }

    private ApiResponse RegisterCheck(ApiRequest request, CheckDefinition definition, CheckRecord check)
    {
        lock (_lock)
        {
            Authorize(request, check);
            return Answer(registry.RegisterCheck(
                definition with { Token = definition.Token.Length > 0 ? definition.Token : request.Token },
                RegistrationSource.Api));
        }
    }

    private ApiResponse DeregisterCheck(ApiRequest request)
    {
        if (request.Argument.Length == 0)
        {
            return ApiResponse.Text(500, "CheckID missing");
        }

        lock (_lock)
        {
            CatalogAuthorizerOf(request)?.ChangeCheck(nodeName, request.Argument);
            bool wasRegistered = registry.DeregisterCheck(request.Argument, request.Token);
            return ApiResponse.Empty().WithWarnings(wasRegistered ? null : NothingDeregistered("check", request.Argument));
        }
    }

    private static string NothingDeregistered(string noun, string id) =>
        $"This agent has no {noun} with the ID {GoText.Quote(id)}, so nothing was deregistered. "
        + $"Ask the agent of the {noun}'s node, or use /v1/catalog/deregister for a node without an agent.";

    private ApiResponse Update(ApiRequest request, string status) => Update(request, status, request.Query["note"]);

    /// <summary>Heartbeats are frequent and add or remove no ID, so they take no lock and look up the exact ID only.</summary>
    private ApiResponse Update(ApiRequest request, string status, string output)
    {
        string id = request.Argument;
        LocalSnapshot local = registry.State.Current;
        if (!local.Checks.ContainsKey(id))
        {
            return ApiResponse.Text(404, $"Unknown check ID {GoText.Quote(id)}. Ensure that the check ID is passed, not the check name.");
        }

        new CatalogAuthorizer(request.Authorizer, new LocalRecords(local, ignoreCase: false)).ChangeCheck(nodeName, id);
        return Answer(registry.UpdateTtl(id, status, output));
    }

    private ApiResponse UpdateFromBody(ApiRequest request)
    {
        (string status, string output) = Decode(request, "agent.checkUpdate", static body =>
        {
            string status = string.Empty;
            string output = string.Empty;
            foreach ((string name, GoJsonValue value) in body.Members)
            {
                switch (name.ToLowerInvariant())
                {
                    case "status":
                        status = JsonDecode.Text(value, "checkUpdate.Status");
                        break;
                    case "output":
                        output = JsonDecode.Text(value, "checkUpdate.Output");
                        break;
                    default:
                        throw JsonDecode.Unknown(name);
                }
            }

            return (status, output);
        });
        return CheckStatus.IsKnown(status)
            ? Update(request, status, output)
            : ApiResponse.Text(400, $"Invalid check status: '{status}'");
    }

    /// <summary>A service can always be taken out of service, unless the reason is long.</summary>
    private async Task<ApiResponse> ServiceMaintenanceAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        int reasonLength = request.Query["reason"].Length;
        if (reasonLength > RecordBytes && HasService(request.Argument))
        {
            CatalogAuthorizerOf(request)?.ChangeService(nodeName, request.Argument);
            await AdmitAsync(reasonLength, records: 1, replaces: false).ConfigureAwait(false);
        }

        return await registry.ChangeAsync(() => ServiceMaintenance(request), cancellationToken).ConfigureAwait(false);
    }

    private ApiResponse ServiceMaintenance(ApiRequest request)
    {
        string id = request.Argument;
        if (id.Length == 0)
        {
            return ApiResponse.Text(400, "Missing service ID");
        }

        lock (_lock)
        {
            CatalogAuthorizerOf(request)?.ChangeService(nodeName, id);
            CatalogAuthorizerOf(request)?.ChangeCheck(nodeName, MaintenanceMode.ServiceCheckId(id));
            string? warning = FindUnchangedMaintenance(request, MaintenanceMode.ServiceCheckId(id), "service");
            Refusal? refusal = Enable(request)
                ? registry.EnableServiceMaintenance(id, request.Query["reason"], request.Token)
                : registry.DisableServiceMaintenance(id, request.Token);
            return refusal is null ? ApiResponse.Empty().WithWarnings(warning) : Answer(refusal);
        }
    }

    private ApiResponse NodeMaintenance(ApiRequest request)
    {
        CatalogAuthorizerOf(request)?.ChangeCheck(nodeName, MaintenanceMode.NodeCheckId);
        string? warning = FindUnchangedMaintenance(request, MaintenanceMode.NodeCheckId, "node");
        if (Enable(request))
        {
            registry.EnableNodeMaintenance(request.Query["reason"], request.Token);
        }
        else
        {
            registry.DisableNodeMaintenance(request.Token);
        }

        return ApiResponse.Empty().WithWarnings(warning);
    }

    private string? FindUnchangedMaintenance(ApiRequest request, string checkId, string noun) =>
        (Enable(request), registry.State.Current.Checks.ContainsKey(checkId)) switch
        {
            (true, true) => $"The {noun} is in maintenance already, so nothing was changed. It keeps its first reason.",
            (false, false) => $"The {noun} is not in maintenance, so nothing was changed.",
            _ => null,
        };

    /// <summary>Null where ACLs are off.</summary>
    private CatalogAuthorizer? CatalogAuthorizerOf(ApiRequest request) =>
        request.Authorizer.IsUnlimited ? null : new(request.Authorizer, new LocalRecords(registry.State.Current, ignoreCase: true));

    private static bool Enable(ApiRequest request)
    {
        if (!request.Query.Has("enable"))
        {
            throw ApiRefusedException.BadRequest("Missing value for enable");
        }

        string text = request.Query["enable"];
        return GoNumber.TryParseBool(text, out bool isEnabled)
            ? isEnabled
            : throw ApiRefusedException.BadRequest($"Invalid value for enable: {GoText.Quote(text)}");
    }

    private static T Decode<T>(ApiRequest request, string goType, Func<GoJsonValue, T> decode)
    {
        try
        {
            return decode(JsonDecode.Object(request.Body.Span, goType));
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.DecodeFailed(error);
        }
    }

    private static ApiResponse Answer(Refusal? refusal) => refusal?.Kind switch
    {
        null => ApiResponse.Empty(),
        RefusalKind.BadRequest => ApiResponse.Text(400, refusal.Text),
        RefusalKind.NotFound => ApiResponse.Text(404, refusal.Text),
        _ => ApiResponse.Text(500, refusal.Text),
    };
}
