using System.Net;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Membership.AutoJoin.Aws;

/// <summary>The addresses of AWS's services, by the rules and variables of its SDKs.</summary>
internal static class AwsEndpoints
{
    private const string EcsAgent = "169.254.170.2";

    /// <summary>By the beginning of a region's name. The last one matches all.</summary>
    private static readonly (string Prefix, string Domain, string DualStackDomain)[] _partitions =
    [
        ("cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"),
        ("eusc-", "amazonaws.eu", "api.amazonwebservices.eu"),
        ("us-iso-", "c2s.ic.gov", "api.aws.ic.gov"),
        ("us-isob-", "sc2s.sgov.gov", "api.aws.scloud"),
        ("eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"),
        ("us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"),
        (string.Empty, "amazonaws.com", "api.aws"),
    ];

    /// <summary>The agents of ECS and of EKS Pod Identity.</summary>
    private static readonly IPAddress[] _containerAgents =
        [IPAddress.Parse(EcsAgent), IPAddress.Parse("169.254.170.23"), IPAddress.Parse("fd00:ec2::23")];

    /// <param name="service"><c>ec2</c> or <c>sts</c>.</param>
    public static Uri OfService(string service, string region, AwsHost host)
    {
        if ((Configured($"AWS_ENDPOINT_URL_{service.ToUpperInvariant()}", host) ?? Configured("AWS_ENDPOINT_URL", host)) is { } url)
        {
            return url;
        }

        (_, string domain, string dualStackDomain) = Array.Find(_partitions, it => region.StartsWith(it.Prefix, StringComparison.Ordinal));
        bool dualStack = host.IsTrue("AWS_USE_DUALSTACK_ENDPOINT");

        // GovCloud's ordinary endpoints are those for FIPS.
        bool fips = host.IsTrue("AWS_USE_FIPS_ENDPOINT") && (dualStack || !region.StartsWith("us-gov-", StringComparison.Ordinal));
        return new Uri($"https://{service}{(fips ? "-fips" : string.Empty)}.{region}.{(dualStack ? dualStackDomain : domain)}/");
    }

    public static Uri OfInstanceMetadata(AwsHost host)
    {
        if (host.IsTrue("AWS_EC2_METADATA_DISABLED"))
        {
            throw new DiscoveryException("AWS_EC2_METADATA_DISABLED is set");
        }

        bool isIPv6 = string.Equals(host.Variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"), "IPv6", StringComparison.OrdinalIgnoreCase);
        return Configured("AWS_EC2_METADATA_SERVICE_ENDPOINT", host)
            ?? new Uri(isIPv6 ? "http://[fd00:ec2::254]/" : "http://169.254.169.254/");
    }

    /// <returns>Null outside a container with a role.</returns>
    public static Uri? OfContainerCredentials(AwsHost host)
    {
        if (host.Variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") is { } path)
        {
            return path.StartsWith('/') && OutsideUrl.TryParse($"http://{EcsAgent}{path}", out Uri? relative)
                ? relative
                : throw new DiscoveryException("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI is not a path");
        }

        // The request has a token and the response has credentials, so plain text must not leave the machine.
        Uri? url = Configured("AWS_CONTAINER_CREDENTIALS_FULL_URI", host);
        if (url is null || url.Scheme == Uri.UriSchemeHttps || url.IsLoopback || IsContainerAgent(url))
        {
            return url;
        }

        throw new DiscoveryException("AWS_CONTAINER_CREDENTIALS_FULL_URI must use HTTPS, or name loopback or the agent of ECS or EKS");
    }

    /// <returns>The URL in a variable, or null if that is not set.</returns>
    public static Uri? Configured(string variable, AwsHost host)
    {
        if (host.Variable(variable) is not { } text)
        {
            return null;
        }

        return OutsideUrl.TryParse(text, out Uri? url) ? url : throw new DiscoveryException($"{variable} is not an HTTP or HTTPS URL");
    }

    private static bool IsContainerAgent(Uri url) =>
        IPAddress.TryParse(url.Host, out IPAddress? address) && _containerAgents.Contains(address);
}
