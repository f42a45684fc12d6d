namespace K8sConsul.Agent.Configuration;

/// <summary>The argument <c>addr_type</c> of <c>provider=aws</c>.</summary>
internal enum AwsAddressType
{
    PrivateV4,
    PublicV4,
    PublicV6,
}
