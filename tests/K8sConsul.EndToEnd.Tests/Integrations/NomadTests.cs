using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Integrations;

[FullTier(Part.Integrations)]
public sealed class NomadTests(SecuredDatacenter consul) : IClassFixture<SecuredDatacenter>
{
    /// <summary>Nomad deregisters services with its own token. Only the token of a task may read keys.</summary>
    private const string AgentRules = """
        agent_prefix "" { policy = "read" } node_prefix "" { policy = "read" } service_prefix "" { policy = "write" }
        """;

    [Fact]
    public async Task A_job_logs_in_with_its_workload_identities_registers_a_service_and_reads_a_key()
    {
        int[] ports = Ports.Take(3);
        string address = $"http://127.0.0.1:{ports[0]}";
        string result = consul.PathOf("nomad/result");
        await using BackgroundProcess nomad = await StartNomadAsync(ports);
        using var http = new HttpClient { BaseAddress = new Uri(address) };
        await nomad.WaitUntilAsync("the node is ready", async () =>
            (await http.GetStringAsync("/v1/nodes")).Contains("\"ready\"", StringComparison.Ordinal));

        await consul.RunAsync($"NOMAD_ADDR={address} nomad setup consul -y -jwks-url {address}/.well-known/jwks.json");
        await consul.RunAsync("consul kv put greeting hello");
        await File.WriteAllTextAsync(consul.PathOf("job.hcl"), $$$"""
            job "shop" {
              group "shop" {
                service {
                  name = "shop"
                }
                task "copy" {
                  driver = "raw_exec"
                  consul {}
                  template {
                    data        = "{{ key `greeting` }}"
                    destination = "local/greeting"
                  }
                  config {
                    command = "/bin/sh"
                    args    = ["-c", "cp local/greeting {{{result}}}; exec sleep 300"]
                  }
                }
              }
            }
            """);
        await consul.RunAsync($"nomad job run -address={address} -detach job.hcl");
        try
        {
            await nomad.WaitUntilAsync("the task has read the key", async () => await File.ReadAllTextAsync(result) == "hello");
            foreach (string service in new[] { "shop", "nomad", "nomad-client" })
            {
                await nomad.WaitUntilAsync(service + " is healthy", async () =>
                    (await consul.ListAsync($"health/service/{service}?passing")).Count > 0);
            }

            JsonArray logins = await consul.ListAsync("acl/tokens?authmethod=nomad-workloads");
            Assert.Contains(logins, token => (string?)token!["ServiceIdentities"]?[0]?["ServiceName"] == "shop" && token["Roles"] is null);
            Assert.Contains(logins, token => (string?)token!["Roles"]?[0]?["Name"] == "nomad-default-tasks");
        }
        finally
        {
            // Tasks outlive the Nomad agent.
            await consul.RunAsync($"nomad job stop -address={address} -detach shop");
            await nomad.WaitUntilAsync("the task has stopped", async () =>
                !(await http.GetStringAsync("/v1/allocations")).Contains("\"ClientStatus\":\"running\"", StringComparison.Ordinal));
        }

        await nomad.WaitUntilAsync("the service is gone", async () => (await consul.ListAsync("catalog/service/shop")).Count == 0);
    }

    /// <summary>On loopback, without update checks and cloud fingerprinters, and never as root, which would change cgroups.</summary>
    private async Task<BackgroundProcess> StartNomadAsync(int[] ports)
    {
        string[] command = [Testbed.Program("nomad"), "agent", "-config=nomad.hcl"];
        await File.WriteAllTextAsync(consul.PathOf("nomad.hcl"), $$"""
            data_dir = "{{consul.PathOf("nomad/data")}}"
            bind_addr = "127.0.0.1"
            disable_update_check = true
            ports { http = {{ports[0]}}, rpc = {{ports[1]}}, serf = {{ports[2]}} }
            advertise { http = "127.0.0.1", rpc = "127.0.0.1", serf = "127.0.0.1" }
            server { enabled = true, bootstrap_expect = 1 }
            plugin "raw_exec" { config { enabled = true } }
            client {
              enabled = true
              network_interface = "lo"
              cpu_total_compute = 2000
              options = { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean", "driver.allowlist" = "raw_exec" }
            }
            consul {
              address = "{{consul.Address}}"
              ssl = true
              ca_file = "{{consul.CaFile}}"
              cert_file = "{{consul.CertificateFile}}"
              key_file = "{{consul.KeyFile}}"
              token = "{{await consul.CreateTokenAsync("nomad", AgentRules)}}"
              service_identity { aud = ["consul.io"], ttl = "1h" }
              task_identity { aud = ["consul.io"], ttl = "1h" }
            }
            """);
        if (!Environment.IsPrivilegedProcess)
        {
            return consul.Start(command);
        }

        await consul.RunAsync("chown nobody . nomad.hcl consul-agent-ca.pem dc1-cli-*");
        return consul.Start(["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", .. command]);
    }
}
