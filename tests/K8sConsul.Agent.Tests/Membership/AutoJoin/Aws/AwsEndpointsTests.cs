using K8sConsul.Agent.Membership.AutoJoin;
using K8sConsul.Agent.Membership.AutoJoin.Aws;

namespace K8sConsul.Agent.Tests.Membership.AutoJoin.Aws;

/// <summary>These only compute URLs. The domains are those of botocore's <c>partitions.json</c>.</summary>
public sealed class AwsEndpointsTests : IDisposable
{
    private readonly ScriptedAws _aws = new();

    public AwsEndpointsTests() => _aws.Variables.Clear();

    public void Dispose() => _aws.Dispose();

    [Theory]
    [InlineData("eu-west-1", "", "https://ec2.eu-west-1.amazonaws.com/")]
    [InlineData("cn-north-1", "", "https://ec2.cn-north-1.amazonaws.com.cn/")]
    [InlineData("us-isob-east-1", "", "https://ec2.us-isob-east-1.sc2s.sgov.gov/")]
    [InlineData("eu-west-1", "AWS_USE_DUALSTACK_ENDPOINT=true", "https://ec2.eu-west-1.api.aws/")]
    [InlineData("us-east-1", "AWS_USE_FIPS_ENDPOINT=true", "https://ec2-fips.us-east-1.amazonaws.com/")]
    [InlineData("us-gov-west-1", "AWS_USE_FIPS_ENDPOINT=true", "https://ec2.us-gov-west-1.amazonaws.com/")]
    [InlineData("eu-west-1", "AWS_ENDPOINT_URL=http://localhost:1", "http://localhost:1/")]
    [InlineData("eu-west-1", "AWS_ENDPOINT_URL=http://localhost:1 AWS_ENDPOINT_URL_EC2=http://localhost:2", "http://localhost:2/")]
    public void The_URL_of_EC2_follows_the_region_and_the_variables(string region, string variables, string expected)
    {
        _aws.Set(variables);
        Assert.Equal(expected, AwsEndpoints.OfService("ec2", region, _aws.Host).AbsoluteUri);
    }

    [Theory]
    [InlineData("AWS_CONTAINER_CREDENTIALS_FULL_URI=http://credentials.invalid/")]
    [InlineData("AWS_CONTAINER_CREDENTIALS_FULL_URI=file:///credentials")]
    [InlineData("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI=@credentials.invalid/")]
    public void The_credentials_of_a_container_do_not_cross_a_network_in_plain_text(string variable)
    {
        _aws.Set(variable);
        Assert.Throws<DiscoveryException>(() => AwsEndpoints.OfContainerCredentials(_aws.Host));
    }
}
