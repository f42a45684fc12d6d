using K8sConsul.Agent.Configuration.Definitions;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Local;

/// <summary>Services and checks with what a test cares for.</summary>
internal static class Define
{
    public const string Node = "n1";

    public static ServiceRecord Record(string name, string id = "") => new() { Node = Node, Id = id, Service = name };

    /// <summary>A service as it is registered, under its name.</summary>
    public static LocalService Service(ServiceRecord record, string token = "", RegistrationSource source = RegistrationSource.Api) =>
        new() { Record = record with { Id = record.Id.Length > 0 ? record.Id : record.Service }, Token = token, Source = source };

    public static CheckDefinition Defined(
        CheckDefinitionRecord run, string name = "", string id = "", string notes = "", string serviceId = "", string status = "", string token = "") =>
        new(new CheckRecord { Node = "", CheckId = id, Name = name, Notes = notes, ServiceId = serviceId, Status = status, Definition = run }) { Token = token };

    /// <summary>A check as it is registered, under its id.</summary>
    public static LocalCheck Check(string id, string serviceId = "", string status = CheckStatus.Critical, string token = "") => new()
    {
        Record = new CheckRecord { Node = Node, CheckId = id, Name = id, ServiceId = serviceId, Status = status },
        Token = token,
        Source = RegistrationSource.Api,
    };
}
