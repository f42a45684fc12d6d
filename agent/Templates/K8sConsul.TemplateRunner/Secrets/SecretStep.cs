namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>What to do next about a secret.</summary>
/// <param name="Wait">Counted from the request that gave the secret or renewed its lease.</param>
/// <param name="Renews">True to renew the lease, and false to get the secret again.</param>
/// <param name="Lease">For a renewal: the duration that the lease has now.</param>
internal readonly record struct SecretStep(TimeSpan Wait, bool Renews = false, TimeSpan Lease = default);
