using System.Security.Cryptography;
using System.Text;

namespace K8sConsul.Operator.GatewayApi;

/// <summary>Stands for what was written, which can be large or secret.</summary>
internal static class ContentHash
{
    public static string Of(string content) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content)));
}
