using System.Text;
using K8sConsul.Proxy.Http1;

namespace K8sConsul.Proxy.Tests;

public sealed class RequestLineDetectorTests
{
    [Theory]
    [InlineData("GET /stolen HTTP/1.1\r\nA: ", true)]
    [InlineData("POST /stolen?a=", true)]
    [InlineData("\r\n\r\nget\t/", true)]
    [InlineData("GET\u00a0/", true)]
    [InlineData("M-SEARCH * HTTP/1.1\r\n", true)]
    [InlineData("GET  http://db/  http/1.1\n", true)]
    [InlineData("", false)]
    [InlineData("hello world", false)]
    [InlineData("hello\nGET / HTTP/1.1\r\n", false)]
    [InlineData("SELECT * FROM users", false)]
    [InlineData("{\"line\": \"GET / HTTP/1.1\"}", false)]
    [InlineData("name=GET / HTTP/1.1", false)]
    [InlineData("--boundary\r\nContent-Type: text/plain", false)]
    [InlineData("<?xml version='1.0'?>", false)]
    [InlineData("\n\u0005hello", false)]
    public void The_result_does_not_depend_on_how_the_body_is_split(string body, bool expected)
    {
        for (int cut = 0; cut <= body.Length; cut++)
        {
            Assert.Equal(expected, IsMatch(body[..cut], body[cut..]));
        }
    }

    [Theory]
    [InlineData("", '\n', true)]
    [InlineData("GET", ' ', true)]
    [InlineData("GET ", 'a', true)]
    [InlineData("", 'a', false)]
    public void Padding_hides_no_request_line(string start, char padding, bool expected) =>
        Assert.Equal(expected, IsMatch(start, new string(padding, 1000)));

    private static bool IsMatch(params string[] parts)
    {
        RequestLineDetector detector = default;
        foreach (string part in parts)
        {
            detector.Read(Encoding.Latin1.GetBytes(part));
        }

        return detector.IsMatch;
    }
}
