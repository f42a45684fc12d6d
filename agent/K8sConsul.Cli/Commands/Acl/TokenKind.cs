using System.Text.Json.Serialization.Metadata;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Acl;

internal sealed class TokenKind : AclKind<AclToken>
{
    private const string AnonymousId = "00000000-0000-0000-0000-000000000002";

    public static readonly TokenKind Instance = new();

    public override string Noun => "token";

    public override JsonTypeInfo<AclToken> Json => Context.AclToken;

    public override JsonTypeInfo<List<AclToken>> ListJson => Context.ListAclToken;

    protected override int LabelWidth => 18;

    public override string IdOf(AclToken value) => value.AccessorID;

    public override string FullId(string id) => id is "anonymous" ? AnonymousId : id;

    public override ConsulRequest<List<AclToken>> List(QueryOptions? options = null) => AclApi.Tokens(options);

    public override ConsulRequest<Nothing> Delete(string id) => AclApi.DeleteToken(id);

    /// <summary>Entries are separated by empty lines, since tokens have no name for a title.</summary>
    public override string DescribeList(IEnumerable<AclToken> values, bool withMeta)
    {
        return string.Join('\n', values.Select(value => Describe(value, withMeta)));
    }

    protected override void Append(AclText text, AclToken value, bool withMeta)
    {
        text.Line("AccessorID", value.AccessorID);
        if (value.Legacy is null || value.SecretID is not null)
        {
            text.Line("SecretID", value.SecretID);
        }

        text.LineUnlessEmpty("Namespace", value.Namespace);
        text.Line("Description", value.Description);
        text.Line("Local", value.Local);
        text.LineUnlessEmpty("Auth Method", value.AuthMethod);
        text.Time("Create Time", value.CreateTime);
        if (value.ExpirationTime is { } expiration)
        {
            text.Time("Expiration Time", expiration);
        }

        if (value.Legacy is { } isLegacy)
        {
            text.Line("Legacy", isLegacy);
        }

        if (withMeta)
        {
            text.Hash(value.Hash);
            text.Indexes(value.CreateIndex, value.ModifyIndex);
        }

        if (value.ResolvedByAgent is not null)
        {
            text.Raw(ExpandedTokenText.Of(value));
            return;
        }

        text.Links("Policies", value.Policies);
        text.Links("Roles", value.Roles);
        text.Identities(value);
        if (!string.IsNullOrEmpty(value.Rules))
        {
            text.Block("Rules", value.Rules + "\n");
        }
    }
}
