using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>The body of <c>/v1/connect/ca/roots</c> and <c>/v1/agent/connect/ca/roots</c>.</summary>
public static class CaRootsJson
{
    public static void Write(GoJsonWriter json, string clusterId, IReadOnlyList<CaRootRecord> roots)
    {
        json.BeginObject();
        json.Name("ActiveRootID"u8);
        json.String(roots.FirstOrDefault(static root => root.Active)?.Id ?? string.Empty);
        json.Name("TrustDomain"u8);
        json.String(CaSigner.TrustDomainOf(clusterId));
        json.Name("Roots"u8);
        json.BeginArray();
        foreach (CaRootRecord root in roots)
        {
            Write(json, root);
        }

        json.EndArray();
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, CaRootRecord root)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(root.Id);
        json.Name("Name"u8);
        json.String(root.Name);
        json.Name("SerialNumber"u8);
        json.Number(root.SerialNumber);
        json.Name("SigningKeyID"u8);
        json.String(root.SigningKeyId);
        json.Name("ExternalTrustDomain"u8);
        json.String(root.ExternalTrustDomain);
        json.Name("NotBefore"u8);
        json.String(RecordJson.Time(root.NotBefore));
        json.Name("NotAfter"u8);
        json.String(RecordJson.Time(root.NotAfter));
        json.Name("RootCert"u8);
        json.String(root.RootCert);
        json.Name("IntermediateCerts"u8);
        json.Value(root.IntermediateCerts is []
            ? GoJsonValue.Null
            : GoJsonValue.Of(root.IntermediateCerts.Select(GoJsonValue.Of).ToList()));
        json.Name("Active"u8);
        json.Bool(root.Active);
        json.Name("PrivateKeyType"u8);
        json.String(root.PrivateKeyType);
        json.Name("PrivateKeyBits"u8);
        json.Number(root.PrivateKeyBits);
        json.Name("CreateIndex"u8);
        json.Number(root.CreateIndex);
        json.Name("ModifyIndex"u8);
        json.Number(root.ModifyIndex);
        json.EndObject();
    }
}
