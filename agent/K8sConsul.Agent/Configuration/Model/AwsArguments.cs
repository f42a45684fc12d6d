using K8sConsul.Outside;

namespace K8sConsul.Agent.Configuration;

/// <summary>The arguments of <c>provider=aws</c>, with go-discover's names. An empty value is an absent one.</summary>
/// <param name="arguments">They have passed <see cref="FindError"/>.</param>
internal sealed class AwsArguments(Dictionary<string, string> arguments)
{
    public const string Provider = "aws";

    private const int RegionLengthMax = 63;

    private static readonly string[] _keys =
    [
        "provider", "region", "tag_key", "tag_value", "addr_type", "access_key_id", "secret_access_key", "session_token", "service",
        "endpoint",
    ];

    public string Region => Text("region");

    public string TagKey => Text("tag_key");

    public string TagValue => Text("tag_value");

    public string AccessKeyId => Text("access_key_id");

    public string SecretAccessKey => Text("secret_access_key");

    public string SessionToken => Text("session_token");

    public string Endpoint => Text("endpoint");

    public AwsAddressType AddressType => Text("addr_type") switch
    {
        "public_v4" => AwsAddressType.PublicV4,
        "public_v6" => AwsAddressType.PublicV6,
        _ => AwsAddressType.PrivateV4,
    };

    /// <summary>go-discover ignores unknown keys and values, and then finds no server or uses other credentials.</summary>
    /// <returns>Null, or what is wrong. It quotes no value.</returns>
    public static string? FindError(Dictionary<string, string> arguments)
    {
        var given = new AwsArguments(arguments);
        if (given.Text("service") is not ("" or "ec2"))
        {
            return "service: only ec2 is supported; for ECS, use exec= with a program that prints the addresses";
        }

        return ProviderArguments.FindUnknownKey(arguments, Provider, _keys) ?? given.FindWrongValue();
    }

    /// <summary>A region becomes a label of a host name.</summary>
    public static bool IsRegion(string text) => text.Length is > 0 and <= RegionLengthMax
        && char.IsAsciiLetterLower(text[0])
        && text.All(static letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-');

    private string? FindWrongValue()
    {
        if (TagKey.Length == 0 || !arguments.ContainsKey("tag_value"))
        {
            return "provider=aws needs tag_key and tag_value";
        }

        if (Text("addr_type") is not ("" or "private_v4" or "public_v4" or "public_v6"))
        {
            return "addr_type: must be private_v4, public_v4 or public_v6";
        }

        if (Region.Length > 0 && !IsRegion(Region))
        {
            return "region: must be a name such as eu-west-1";
        }

        if (Endpoint.Length > 0 && !(OutsideUrl.TryParse(Endpoint, out Uri? url) && url.UserInfo.Length == 0))
        {
            return "endpoint: must be an HTTP or HTTPS URL without a password";
        }

        bool hasAny = AccessKeyId.Length + SecretAccessKey.Length + SessionToken.Length > 0;
        return hasAny && (AccessKeyId.Length == 0 || SecretAccessKey.Length == 0)
            ? "credentials need both access_key_id and secret_access_key"
            : null;
    }

    private string Text(string key) => arguments.GetValueOrDefault(key, string.Empty);
}
