using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>Tokens, policies and roles as Consul's API shows them.</summary>
internal static class AclJson
{
    public const string HiddenSecret = "<hidden>";

    public static void WriteToken(GoJsonWriter json, TokenRecord token, string secret)
    {
        json.BeginObject();
        WriteTokenFields(json, token, secret);
        json.EndObject();
    }

    /// <summary>Writes a token for a list response, which omits legacy rules and only marks the tokens that have them.</summary>
    public static void WriteTokenListEntry(GoJsonWriter json, TokenRecord token, string secret)
    {
        json.BeginObject();
        WriteTokenFields(json, token with { LegacyRules = string.Empty }, secret);
        if (token.LegacyRules.Length > 0)
        {
            json.Name("Legacy"u8);
            json.Bool(value: true);
        }

        json.EndObject();
    }

    /// <summary>Writes a token in the format from before Consul 1.4, in which the ID is the secret.</summary>
    public static void WriteLegacyToken(GoJsonWriter json, TokenRecord token)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(token.SecretId);
        json.Name("Name"u8);
        json.String(token.Description);
        json.Name("Type"u8);
        json.String(token.LegacyType);
        json.Name("Rules"u8);
        json.String(token.LegacyRules);
        WriteIndexes(json, token);
        json.EndObject();
    }

    public static void WriteTokenFields(GoJsonWriter json, TokenRecord token, string secret)
    {
        json.Name("AccessorID"u8);
        json.String(token.AccessorId);
        json.Name("SecretID"u8);
        json.String(secret);
        json.Name("Description"u8);
        json.String(token.Description);
        WriteLinks(json, "Policies"u8, token.Policies);
        WriteLinks(json, "Roles"u8, token.Roles);
        WriteIdentities(json, token);
        if (token.LegacyRules.Length > 0)
        {
            json.Name("Rules"u8);
            json.String(token.LegacyRules);
        }

        json.Name("Local"u8);
        json.Bool(token.Local);
        if (token.AuthMethod.Length > 0)
        {
            json.Name("AuthMethod"u8);
            json.String(token.AuthMethod);
        }

        if (token.ExpirationTime is { } end)
        {
            json.Name("ExpirationTime"u8);
            json.String(RecordJson.Time(end, token.ExpirationOffsetMinutes));
        }

        json.Name("CreateTime"u8);
        json.String(RecordJson.Time(token.CreateTime));
        json.Name("Hash"u8);
        json.Base64(token.Hash);
        WriteIndexes(json, token);
    }

    /// <param name="withRules">False for list responses, which omit the rules.</param>
    public static void WritePolicy(GoJsonWriter json, PolicyRecord policy, bool withRules)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(policy.Id);
        json.Name("Name"u8);
        json.String(policy.Name);
        json.Name("Description"u8);
        json.String(policy.Description);
        if (withRules)
        {
            json.Name("Rules"u8);
            json.String(policy.Rules);
        }

        // A full policy omits an empty list of datacenters; a list entry writes it as null.
        if (policy.Datacenters.Count > 0 || !withRules)
        {
            json.Name("Datacenters"u8);
            if (policy.Datacenters.Count > 0)
            {
                RecordJson.WriteTexts(json, policy.Datacenters);
            }
            else
            {
                json.Null();
            }
        }

        json.Name("Hash"u8);
        json.Base64(policy.Hash);
        WriteIndexes(json, policy);
        json.EndObject();
    }

    public static void WriteRole(GoJsonWriter json, RoleRecord role)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(role.Id);
        json.Name("Name"u8);
        json.String(role.Name);
        json.Name("Description"u8);
        json.String(role.Description);
        WriteLinks(json, "Policies"u8, role.Policies);
        WriteIdentities(json, role);
        json.Name("Hash"u8);
        json.Base64(role.Hash);
        WriteIndexes(json, role);
        json.EndObject();
    }

    public static void WriteIndexes(GoJsonWriter json, AclRecord record)
    {
        json.Name("CreateIndex"u8);
        json.Number(record.CreateIndex);
        json.Name("ModifyIndex"u8);
        json.Number(record.ModifyIndex);
    }

    /// <summary>Writes nothing if the variable is empty.</summary>
    public static void WriteTemplateVariables(GoJsonWriter json, ReadOnlySpan<byte> name, string variable)
    {
        if (variable.Length == 0)
        {
            return;
        }

        json.Name(name);
        json.BeginObject();
        json.Name("Name"u8);
        json.String(variable);
        json.EndObject();
    }

    private static void WriteLinks(GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<AclLink> links)
    {
        if (links.Count == 0)
        {
            return;
        }

        json.Name(name);
        json.BeginArray();
        foreach (AclLink link in links)
        {
            json.BeginObject();
            json.Name("ID"u8);
            json.String(link.Id);
            json.Name("Name"u8);
            json.String(link.Name);
            json.EndObject();
        }

        json.EndArray();
    }

    private static void WriteIdentities(GoJsonWriter json, GrantRecord grant)
    {
        if (grant.ServiceIdentities.Count > 0)
        {
            json.Name("ServiceIdentities"u8);
            json.BeginArray();
            foreach (ServiceIdentity identity in grant.ServiceIdentities)
            {
                json.BeginObject();
                json.Name("ServiceName"u8);
                json.String(identity.ServiceName);
                if (identity.Datacenters.Count > 0)
                {
                    json.Name("Datacenters"u8);
                    RecordJson.WriteTexts(json, identity.Datacenters);
                }

                json.EndObject();
            }

            json.EndArray();
        }

        if (grant.NodeIdentities.Count > 0)
        {
            json.Name("NodeIdentities"u8);
            json.BeginArray();
            foreach (NodeIdentity identity in grant.NodeIdentities)
            {
                json.BeginObject();
                json.Name("NodeName"u8);
                json.String(identity.NodeName);
                json.Name("Datacenter"u8);
                json.String(identity.Datacenter);
                json.EndObject();
            }

            json.EndArray();
        }

        if (grant.TemplatedPolicies.Count > 0)
        {
            json.Name("TemplatedPolicies"u8);
            json.BeginArray();
            foreach (TemplatedPolicy policy in grant.TemplatedPolicies)
            {
                WriteTemplatedPolicy(json, policy);
            }

            json.EndArray();
        }
    }

    private static void WriteTemplatedPolicy(GoJsonWriter json, TemplatedPolicy policy)
    {
        json.BeginObject();
        json.Name("TemplateName"u8);
        json.String(policy.TemplateName);
        WriteTemplateVariables(json, "TemplateVariables"u8, policy.Variable);
        if (policy.Datacenters.Count > 0)
        {
            json.Name("Datacenters"u8);
            RecordJson.WriteTexts(json, policy.Datacenters);
        }

        json.EndObject();
    }
}
