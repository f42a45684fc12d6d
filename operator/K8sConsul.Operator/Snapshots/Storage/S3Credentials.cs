using Amazon;
using Amazon.Runtime;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;

namespace K8sConsul.Operator.Snapshots.Storage;

/// <summary>Finds the credentials of a Job in its environment. The SDK's default chain would end at the role of the node.</summary>
/// <param name="variable">Returns an environment variable, or an empty text.</param>
internal sealed class S3Credentials(Func<string, string> variable)
{
    /// <summary>Region and credentials are explicit; the SDK must not ask the instance metadata service for defaults.</summary>
    public static void DisableInstanceMetadata() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    /// <exception cref="AmazonClientException">The keys are not set.</exception>
    public AWSCredentials OfKeys()
    {
        string id = variable(SnapshotJob.AccessKeyId);
        string key = variable(SnapshotJob.SecretAccessKey);
        if (id.Length == 0 || key.Length == 0)
        {
            throw new AmazonClientException($"{SnapshotJob.AccessKeyId} and {SnapshotJob.SecretAccessKey} must be set");
        }

        string token = variable(SnapshotJob.SessionToken);
        return token.Length == 0 ? new BasicAWSCredentials(id, key) : new SessionAWSCredentials(id, key, token);
    }

    /// <summary>Uses the variables that the webhook of EKS sets in the pods of a service account with a role.</summary>
    /// <exception cref="AmazonClientException">The pod has no role.</exception>
    public async Task<AWSCredentials> OfRoleAsync(string region, CancellationToken cancellationToken)
    {
        DisableInstanceMetadata();
        if (variable("AWS_ROLE_ARN") is { Length: > 0 } role && variable("AWS_WEB_IDENTITY_TOKEN_FILE") is { Length: > 0 } tokenFile)
        {
            return await AssumeRoleAsync(role, tokenFile, region, cancellationToken).ConfigureAwait(false);
        }

        // The SDK would prefer the relative URI, which stands for the role of an ECS task and not for that of this pod.
        if (variable("AWS_CONTAINER_CREDENTIALS_FULL_URI").Length > 0 && variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE").Length > 0
            && variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").Length == 0)
        {
            return new GenericContainerCredentials();
        }

        throw new AmazonClientException(
            "the service account has no IAM role: annotate it with eks.amazonaws.com/role-arn, or create a Pod Identity association");
    }

    /// <summary>The credentials last for an hour, which is also the deadline of the Job.</summary>
    private async Task<AWSCredentials> AssumeRoleAsync(string role, string tokenFile, string region, CancellationToken cancellationToken)
    {
        AmazonSecurityTokenServiceConfig config = variable("AWS_ENDPOINT_URL_STS") is { Length: > 0 } endpoint
            ? new() { ServiceURL = endpoint, AuthenticationRegion = region }
            : new() { RegionEndpoint = RegionEndpoint.GetBySystemName(region) };
        using var client = new AmazonSecurityTokenServiceClient(new AnonymousAWSCredentials(), config);
        var request = new AssumeRoleWithWebIdentityRequest
        {
            RoleArn = role,
            RoleSessionName = "consul-snapshot",
            WebIdentityToken = (await File.ReadAllTextAsync(tokenFile, cancellationToken).ConfigureAwait(false)).Trim(),
            DurationSeconds = 3600,
        };
        Amazon.SecurityToken.Model.Credentials issued = (await client.AssumeRoleWithWebIdentityAsync(request, cancellationToken).ConfigureAwait(false)).Credentials;
        return new SessionAWSCredentials(issued.AccessKeyId, issued.SecretAccessKey, issued.SessionToken);
    }
}
