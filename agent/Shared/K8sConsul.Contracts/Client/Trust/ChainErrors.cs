using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Client;

/// <summary>Corrects .NET's verdict on a chain to that of Go's <c>crypto/x509</c>.</summary>
internal static class ChainErrors
{
    private const string AnyUsage = "2.5.29.37.0";
    private const X509ChainStatusFlags Untrusted = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    private const X509ChainStatusFlags ForbiddenName = X509ChainStatusFlags.HasNotPermittedNameConstraint
        | X509ChainStatusFlags.HasExcludedNameConstraint
        | X509ChainStatusFlags.InvalidNameConstraints;

    /// <summary>The errors from the leaf up to the first anchor. Certificates above that anchor do not count.</summary>
    /// <param name="chain">Has been built, and has failed.</param>
    public static X509ChainStatusFlags Of(X509Chain chain, X509Certificate2Collection anchors)
    {
        if (chain is not { ChainStatus.Length: > 0, ChainElements.Count: > 0 })
        {
            return X509ChainStatusFlags.PartialChain;
        }

        X509ChainStatusFlags errors = PathErrorsOf(chain, anchors);
        int anchor = IndexOfAnchor(chain, anchors);
        if (anchor >= 0 && !IsCurrent(chain.ChainElements[anchor].Certificate, chain.ChainPolicy) && LeadsToCurrentAnchor(chain, anchors))
        {
            return X509ChainStatusFlags.NoError;
        }

        bool continuesAboveAnchor = anchor >= 0 && anchor < chain.ChainElements.Count - 1;
        bool mayBeWrong = errors.HasFlag(X509ChainStatusFlags.NotValidForUsage) || continuesAboveAnchor;
        return errors != X509ChainStatusFlags.NoError && mayBeWrong ? VerifyAgain(chain, anchor) : errors;
    }

    public static string Describe(X509ChainStatusFlags errors, X509Chain chain)
    {
        if (errors.HasFlag(X509ChainStatusFlags.NotTimeValid))
        {
            return "x509: certificate has expired or is not yet valid";
        }

        if ((errors & (Untrusted | X509ChainStatusFlags.NotSignatureValid)) != X509ChainStatusFlags.NoError)
        {
            return "x509: certificate signed by unknown authority";
        }

        if ((errors & ForbiddenName) != X509ChainStatusFlags.NoError)
        {
            return "x509: a root or intermediate certificate is not authorized to sign for this name";
        }

        bool violatesBasicConstraints = errors.HasFlag(X509ChainStatusFlags.InvalidBasicConstraints);
        if (violatesBasicConstraints && ExceededPathLength(chain) is { } limit)
        {
            return $"x509: too many intermediates for path length constraint: a CA of the chain allows {limit} below it";
        }

        if (errors.HasFlag(X509ChainStatusFlags.NotValidForUsage))
        {
            return "x509: certificate specifies an incompatible key usage";
        }

        return violatesBasicConstraints
            ? "x509: certificate is not authorized to sign other certificates"
            : $"x509: invalid certificate chain: {errors}";
    }

    /// <summary>Disposing a chain does not dispose the copies of certificates that it has made.</summary>
    public static void DisposeElements(X509Chain chain)
    {
        foreach (X509ChainElement element in chain.ChainElements)
        {
            element.Certificate.Dispose();
        }
    }

    /// <summary>OpenSSL tries only one path. A CA file may keep an expired intermediate next to the root that has renewed it.</summary>
    private static bool LeadsToCurrentAnchor(X509Chain chain, X509Certificate2Collection anchors)
    {
        X509Certificate2Collection current = [.. anchors.Where(anchor => IsCurrent(anchor, chain.ChainPolicy))];
        using var again = new X509Chain { ChainPolicy = chain.ChainPolicy.Clone() };
        again.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        again.ChainPolicy.CustomTrustStore.Clear();
        again.ChainPolicy.CustomTrustStore.AddRange(current);
        try
        {
            return again.Build(chain.ChainElements[0].Certificate) || Of(again, current) == X509ChainStatusFlags.NoError;
        }
        finally
        {
            DisposeElements(again);
        }
    }

    /// <summary>Verifies the path without what is above its anchor, and checks extended key usages here.</summary>
    /// <remarks>
    /// .NET does not know the extended key usage "any". The same flag also reports a CA that may not sign certificates, so it cannot
    /// simply be cleared.
    /// </remarks>
    /// <param name="anchor">An index into the chain, or -1.</param>
    private static X509ChainStatusFlags VerifyAgain(X509Chain chain, int anchor)
    {
        int length = anchor < 0 ? chain.ChainElements.Count : anchor + 1;
        X509Certificate2Collection path = [.. chain.ChainElements.Take(length).Select(static element => element.Certificate)];
        X509Certificate2Collection anchors = anchor < 0 ? [] : [path[anchor]];

        using var again = new X509Chain { ChainPolicy = TrustedAuthorities.OfflinePolicy(chain.ChainPolicy.TrustMode) };
        again.ChainPolicy.VerificationTime = TimeOf(chain.ChainPolicy);
        again.ChainPolicy.ExtraStore.AddRange(path);
        if (again.ChainPolicy.TrustMode == X509ChainTrustMode.CustomRootTrust)
        {
            again.ChainPolicy.CustomTrustStore.AddRange(anchors);
        }

        try
        {
            if (!again.Build(path[0]) && again.ChainStatus.Length == 0)
            {
                return X509ChainStatusFlags.PartialChain;
            }

            X509ChainStatusFlags errors = PathErrorsOf(again, anchors);
            return again.ChainElements.All(element => Allows(element.Certificate, chain.ChainPolicy.ApplicationPolicy))
                ? errors
                : errors | X509ChainStatusFlags.NotValidForUsage;
        }
        finally
        {
            DisposeElements(again);
        }
    }

    private static X509ChainStatusFlags PathErrorsOf(X509Chain chain, X509Certificate2Collection anchors)
    {
        X509ChainStatusFlags errors = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, static (all, one) => all | one.Status);
        int anchor = IndexOfAnchor(chain, anchors);
        if (anchor < 0)
        {
            return errors;
        }

        // OpenSSL does not check the dates of the last certificate of an incomplete chain.
        errors &= ~Untrusted;
        return IsCurrent(chain.ChainElements[anchor].Certificate, chain.ChainPolicy) ? errors : errors | X509ChainStatusFlags.NotTimeValid;
    }

    /// <returns>The limit of the first CA that has more intermediates below it than it allows, or null.</returns>
    private static int? ExceededPathLength(X509Chain chain)
    {
        for (int below = 0; below < chain.ChainElements.Count - 1; below++)
        {
            if (CertificateFiles.CaConstraintsOf(chain.ChainElements[below + 1].Certificate) is { HasPathLengthConstraint: true } limits
                && limits.PathLengthConstraint < below)
            {
                return limits.PathLengthConstraint;
            }
        }

        return null;
    }

    /// <summary>Compares all bytes. <c>Equals</c> compares only issuer and serial number, which anybody can copy.</summary>
    private static int IndexOfAnchor(X509Chain chain, X509Certificate2Collection anchors)
    {
        for (int index = 0; index < chain.ChainElements.Count; index++)
        {
            ReadOnlyMemory<byte> bytes = chain.ChainElements[index].Certificate.RawDataMemory;
            if (anchors.Any(anchor => anchor.RawDataMemory.Span.SequenceEqual(bytes.Span)))
            {
                return index;
            }
        }

        return -1;
    }

    private static bool IsCurrent(X509Certificate2 certificate, X509ChainPolicy policy)
    {
        DateTime now = TimeOf(policy);
        return certificate.NotBefore.ToUniversalTime() <= now && now <= certificate.NotAfter.ToUniversalTime();
    }

    private static DateTime TimeOf(X509ChainPolicy policy) =>
        policy.VerificationTimeIgnored ? DateTime.UtcNow : policy.VerificationTime.ToUniversalTime();

    private static bool Allows(X509Certificate2 certificate, OidCollection required) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().All(extension =>
            extension.EnhancedKeyUsages[AnyUsage] is not null
            || required.Cast<Oid>().All(usage => extension.EnhancedKeyUsages[usage.Value!] is not null));
}
