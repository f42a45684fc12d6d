using System.Security.Cryptography;
using System.Text;

namespace K8sConsul.Operator.Objects;

/// <summary>Stands for content that can be large or secret.</summary>
internal static class ContentHash
{
    public static string Of(string content) => Of(Encoding.UTF8.GetBytes(content));

    public static string Of(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));
}
