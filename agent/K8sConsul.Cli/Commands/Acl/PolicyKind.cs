using System.Text.Json.Serialization.Metadata;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Acl;

internal sealed class PolicyKind : AclKind<AclPolicy>
{
    private const string GlobalManagementId = "00000000-0000-0000-0000-000000000001";
    private const string GlobalReadOnlyId = "00000000-0000-0000-0000-000000000002";

    public static readonly PolicyKind Instance = new();

    public override string Noun => "policy";

    public override JsonTypeInfo<AclPolicy> Json => Context.AclPolicy;

    public override JsonTypeInfo<List<AclPolicy>> ListJson => Context.ListAclPolicy;

    public override string IdOf(AclPolicy value) => value.ID;

    public override string NameOf(AclPolicy value) => value.Name;

    public override string FullId(string id) => id switch
    {
        "global-management" => GlobalManagementId,
        "builtin/global-read-only" => GlobalReadOnlyId,
        _ => id,
    };

    public override ConsulRequest<List<AclPolicy>> List(QueryOptions? options = null) => AclApi.Policies(options);

    public override ConsulRequest<Nothing> Delete(string id) => AclApi.DeletePolicy(id);

    protected override void Append(AclText text, AclPolicy value, bool withMeta)
    {
        text.Line("ID", value.ID);
        text.Line("Name", value.Name);
        AppendRest(text, value, withMeta);
        text.Block("Rules", value.Rules);
    }

    protected override void AppendEntry(AclText text, AclPolicy value, bool withMeta)
    {
        text.Title(value.Name);
        text.Line("ID", value.ID);
        AppendRest(text, value, withMeta);
    }

    private static void AppendRest(AclText text, AclPolicy value, bool withMeta)
    {
        text.LineUnlessEmpty("Namespace", value.Namespace);
        text.Line("Description", value.Description);
        text.Line("Datacenters", string.Join(", ", value.Datacenters ?? []));
        if (withMeta)
        {
            text.Hash(value.Hash);
            text.Indexes(value.CreateIndex, value.ModifyIndex);
        }
    }
}
