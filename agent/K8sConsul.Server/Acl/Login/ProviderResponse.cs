using System.Text;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Outside;

namespace K8sConsul.Server.Acl.Login;

/// <summary>A response of an identity provider. Anonymous callers see our errors, so those quote nothing but a standard code.</summary>
internal sealed class ProviderResponse
{
    private const string InvalidGrant = "invalid_grant";

    /// <summary>RFC 6749, section 5.2.</summary>
    private static readonly string[] _errorCodes =
        ["invalid_request", "invalid_client", InvalidGrant, "unauthorized_client", "unsupported_grant_type", "invalid_scope"];

    private readonly string _source;
    private readonly OutsideResponse _response;

    /// <summary>Null if the body is not JSON.</summary>
    private readonly GoJsonValue? _json;

    private readonly string? _errorCode;

    /// <param name="source">The URL, as errors may show it.</param>
    public ProviderResponse(string source, OutsideResponse response)
    {
        _source = source;
        _response = response;
        _json = TryParse(response.Body.Span);
        _errorCode = Array.Find(_errorCodes, code => code == _json?["error"].Text);
    }

    public int StatusCode => _response.StatusCode;

    /// <summary>Some providers send their errors with the status 200.</summary>
    public bool IsRefusal => !_response.IsSuccess || _errorCode is not null;

    public bool RefusesGrant => _errorCode == InvalidGrant;

    /// <summary>The body, if the request succeeded and the body is a JWT. Otherwise null.</summary>
    public string? Jwt => _response.IsSuccess && _response.MediaType.Equals("application/jwt", StringComparison.OrdinalIgnoreCase)
        ? Encoding.UTF8.GetString(_response.Body.Span).Trim()
        : null;

    /// <exception cref="ApiRefusedException">500: the response is a refusal, or is not JSON.</exception>
    public GoJsonValue RequireJson()
    {
        if (IsRefusal)
        {
            throw ApiRefusedException.Failed($"{_source} answered {StatusCode}{(_errorCode is null ? string.Empty : $" ({_errorCode})")}");
        }

        return _json ?? throw ApiRefusedException.Failed($"cannot ask {_source}: the response is not JSON");
    }

    private static GoJsonValue? TryParse(ReadOnlySpan<byte> body)
    {
        try
        {
            return GoJsonParser.ParseRequest(KeySetText.ToUtf8(body));
        }
        catch (GoJsonException)
        {
            return null;
        }
    }
}
