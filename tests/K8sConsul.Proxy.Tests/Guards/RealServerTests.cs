using System.Net.Sockets;

namespace K8sConsul.Proxy.Tests.Guards;

/// <summary>Runs the <see cref="Site"/> in Express, nginx and gunicorn, each with its default way of reading a request.</summary>
[FullTier(Part.Mesh)]
public sealed class RealServerTests : GeneratedRulesTest, IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-site-");
    private readonly int _sitePort = Ports.Take();

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("express", true)]
    [InlineData("express", false)]
    [InlineData("nginx", true)]
    [InlineData("nginx", false)]
    [InlineData("gunicorn", true)]
    [InlineData("gunicorn", false)]
    [InlineData("express", true, true)]
    [InlineData("nginx", true, true)]
    [InlineData("gunicorn", true, true)]
    public async Task A_guarded_handler_is_reached_only_as_its_authors_know(string server, bool atGateway, bool asksService = false)
    {
        FreshSeed seed = FreshSeed.Take(fallback: 1);
        await using BackgroundProcess site = server switch
        {
            "express" => StartExpress(),
            "nginx" => StartNginx(),
            _ => StartGunicorn(),
        };
        await site.WaitUntilAsync($"{server} serves the site", ServesAsync);

        await RunAsync(_sitePort, atGateway, seed.Value, sets: atGateway ? 120 : 60, seed.Replay, asksService);
    }

    private async Task<bool> ServesAsync()
    {
        try
        {
            return (await Site.CallAsync(_sitePort, "GET /orders?debug=1 HTTP/1.1\r\nHost: a\r\n")).Status == Site.ByQuery;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private BackgroundProcess StartExpress()
    {
        IEnumerable<string> handlers =
            Site.Handlers.Select(it => $"app.use('{it.Path}/', (request, response) => response.status({it.Status}).end());");
        string script = Write("site.cjs", $$"""
            const express = require('module').createRequire(require('fs').realpathSync(process.argv[2]))('express');
            const app = express();
            app.use('{{Site.Orders}}', (request, response, next) => {
              if (/^admin\.test\.?$/i.test(request.hostname)) response.status({{Site.ByHost}}).end();
              else if (request.get('x-debug') == '1') response.status({{Site.ByHeader}}).end();
              else if ([request.query.debug].flat().includes('1')) response.status({{Site.ByQuery}}).end();
              else next();
            });
            {{string.Join('\n', handlers)}}
            app.listen({{_sitePort}}, '127.0.0.1');
            """);
        return new BackgroundProcess(Testbed.Program("node"), [script, Testbed.Program("express-shop")]);
    }

    private BackgroundProcess StartNginx()
    {
        string locations = string.Join('\n', Site.Handlers.Select(it => $$"""
            location ~ ^{{it.Path}}(/|$) {
              {{(it.Path == Site.Orders ? "include orders.conf;" : "")}}
              return {{it.Status}} "";
            }
            """));
        Write("orders.conf", $$"""
            if ($host = admin.test) { return {{Site.ByHost}} ""; }
            if ($http_x_debug = 1) { return {{Site.ByHeader}} ""; }
            if ($arg_debug = 1) { return {{Site.ByQuery}} ""; }
            """);
        string file = Write("nginx.conf", $$"""
            daemon off;
            master_process off;
            pid {{_folder.FullName}}/nginx.pid;
            events {}
            http {
              access_log off;
              server {
                listen 127.0.0.1:{{_sitePort}};
                {{locations}}
              }
            }
            """);
        return new BackgroundProcess(Testbed.Program("nginx"), ["-c", file]);
    }

    /// <summary>The application takes its path from <c>PATH_INFO</c> as Flask does.</summary>
    private BackgroundProcess StartGunicorn()
    {
        Write("shop.py", $$"""
            from urllib.parse import parse_qs
            HANDLERS = [{{string.Join(", ", Site.Handlers.Select(it => $"('{it.Path}', {it.Status})"))}}]

            def application(environ, start_response):
                path = '/' + environ['PATH_INFO'].lstrip('/') + '/'
                handler, status = next(it for it in HANDLERS if path.startswith(it[0] + '/'))
                if handler == '{{Site.Orders}}':
                    if environ['HTTP_HOST'].split(':')[0].rstrip('.').lower() == 'admin.test':
                        status = {{Site.ByHost}}
                    elif environ.get('HTTP_X_DEBUG') == '1':
                        status = {{Site.ByHeader}}
                    elif parse_qs(environ['QUERY_STRING']).get('debug', [''])[-1] == '1':
                        status = {{Site.ByQuery}}
                start_response(f'{status} Handled', [('Content-Length', '0')])
                return []
            """);
        string[] arguments = ["--chdir", _folder.FullName, "--bind", $"127.0.0.1:{_sitePort}", "shop"];
        return new BackgroundProcess(Testbed.Program("gunicorn"), arguments);
    }

    private string Write(string name, string text)
    {
        string path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, text + "\n");
        return path;
    }
}
