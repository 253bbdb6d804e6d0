using System.Text.Json;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Runs a Nomad job whose services and templates log in with workload identities.</summary>
[Trait("Suite", "Release")]
public sealed class NomadTests : IDisposable
{
    private const int Allocations = 3;
    private const int GrpcPort = 8503;

    private const string AgentRules = $$"""
        agent "{{SecuredCluster.ClientName}}" { policy = "read" }
        node_prefix "" { policy = "read" }
        service_prefix "" { policy = "write" }
        """;

    /// <summary>
    /// Runs Nomad in its own PID and mount namespaces, so that its tasks and mounts disappear with it. Without the cgroup file system,
    /// Nomad leaves the host's cgroups alone.
    /// </summary>
    private static readonly string[] s_contained =
        ["unshare", "--pid", "--mount-proc", "--kill-child", "sh", "-c", "umount --lazy /sys/fs/cgroup && exec \"$@\"", "sh"];

    private readonly SecuredCluster _cluster = new();

    private static string Nomad => PeerProgram.Locate(PeerProgram.Nomad);

    [PeerFact(PeerProgram.Nomad)]
    public async Task Job_registers_services_follows_a_key_and_leaves_nothing_behind()
    {
        await _cluster.StartAsync(1, static name => "verify_incoming_https = true connect { enabled = true } "
            + (name == SecuredCluster.ClientName ? $"ports {{ grpc_tls = {GrpcPort} }}" : ""));
        using var backend = new Backend(_cluster.Network, "web");
        RunningProgram nomad = await StartNomadAsync();
        await WaitForConnectAttributesAsync();
        (await _cluster.Client.Api.PutAsync("/v1/kv/shop/greeting", "hello")).Expect(200);

        await _cluster.Network.RunAsync([Nomad, "job", "run", "-detach", nomad.WriteFile("shop.nomad.hcl", CreateJob(backend.Port))]);
        await WaitForInstancesAsync("web", "passing", Allocations);
        await WaitForInstancesAsync("worker", "passing", Allocations);
        Assert.Equal(Allocations, (await ListLoginsAsync("worker")).Length);
        await WaitForTemplatesAsync(nomad, $"hello {Allocations}");

        (await _cluster.Client.Api.PutAsync("/v1/kv/shop/greeting", "goodbye")).Expect(200);
        await WaitForTemplatesAsync(nomad, $"goodbye {Allocations}");

        // The HTTP check runs in the agent. The script check runs in Nomad, which reports its result through a TTL check.
        backend.Dispose();
        await WaitForInstancesAsync("web", "passing", 0);
        await WaitForInstancesAsync("worker", "passing", 0);
        await WaitForTemplatesAsync(nomad, "goodbye 0");
        await WaitForInstancesAsync("web", "", Allocations);

        // Nomad logs each service's token out while it deregisters the service. Deleting some tokens first decides that race.
        foreach (string accessor in await ListLoginsAsync("web"))
            (await _cluster.Servers[0].Api.DeleteAsync($"/v1/acl/token/{accessor}")).Expect(200);
        await _cluster.Network.RunAsync([Nomad, "job", "stop", "-detach", "shop"]);
        await WaitForInstancesAsync("web", "", 0);
        await WaitForInstancesAsync("worker", "", 0);
        await _cluster.WaitAsync(async () => (await ListLoginsAsync("worker")).Length, 0, "the logouts");
    }

    public void Dispose() => _cluster.Dispose();

    /// <summary>The workers are healthy while their rendered template shows a healthy instance of <c>web</c>.</summary>
    private static string CreateJob(int webPort) => $$$"""
        job "shop" {
          group "shop" {
            count = {{{Allocations}}}
            service {
              name    = "web"
              address = "127.0.0.1"
              port    = "{{{webPort}}}"
              check {
                type     = "http"
                path     = "/"
                interval = "1s"
                timeout  = "10s"
              }
            }
            task "worker" {
              driver = "raw_exec"
              consul {}
              config {
                command = "/bin/sleep"
                args    = ["3600"]
              }
              resources {
                cpu    = 10
                memory = 32
              }
              template {
                data        = "{{ key \"shop/greeting\" }} {{ len (service \"web\") }}"
                destination = "local/greeting"
                change_mode = "noop"
              }
              service {
                name = "worker"
                check {
                  type     = "script"
                  command  = "/bin/sh"
                  args     = ["-c", "grep -qv ' 0$' ${NOMAD_TASK_DIR}/greeting || exit 2"]
                  interval = "1s"
                  timeout  = "10s"
                }
              }
            }
          }
        }
        """;

    private async Task<RunningProgram> StartNomadAsync()
    {
        RunningProgram nomad = _cluster.AddProgram("nomad");
        string config = nomad.WriteFile("nomad.hcl", CreateConfig(nomad.Folder, await _cluster.CreateTokenAsync("nomad", AgentRules)));
        nomad.Start([.. s_contained, Nomad, "agent", $"-config={config}"]);
        await WaitForInstancesAsync("nomad", "passing&tag=http", 1);
        await WaitForInstancesAsync("nomad-client", "passing", 1);
        IsolatedApi api = _cluster.CreateApi("http://127.0.0.1:4646");
        await _cluster.WaitAsync(
            async () => (await api.ReadAsync("/.well-known/jwks.json")).GetProperty("keys").GetArrayLength() > 0, "Nomad's signing key");
        await _cluster.Network.RunAsync(
        [
            "env", $"CONSUL_HTTP_ADDR=https://{SecuredCluster.LocalAgent}", $"CONSUL_HTTP_TOKEN={SecuredCluster.ManagementToken}",
            $"CONSUL_CACERT={_cluster.CaFile}", $"CONSUL_CLIENT_CERT={_cluster.CertFile}", $"CONSUL_CLIENT_KEY={_cluster.KeyFile}",
            Nomad, "setup", "consul", "-y", "-jwks-url=http://127.0.0.1:4646/.well-known/jwks.json",
        ]);
        return nomad;
    }

    /// <summary>The allowlists exclude fingerprinters that query cloud metadata services, and drivers that probe the host.</summary>
    private string CreateConfig(string folder, string token) => $$"""
        data_dir             = "{{folder}}/data"
        bind_addr            = "127.0.0.1"
        disable_update_check = true
        advertise { http = "127.0.0.1" rpc = "127.0.0.1" serf = "127.0.0.1" }
        server { enabled = true bootstrap_expect = 1 }
        client {
          enabled           = true
          network_interface = "lo"
          cpu_total_compute = 1000
          options {
            "fingerprint.allowlist" = "arch,consul,cpu,host,memory,network,nomad,signal,storage"
            "driver.allowlist"      = "raw_exec"
          }
          template { wait { min = "100ms" max = "1s" } }
        }
        plugin "raw_exec" { config { enabled = true } }
        consul {
          address   = "{{SecuredCluster.LocalAgent}}"
          ssl       = true
          ca_file   = "{{_cluster.CaFile}}"
          cert_file = "{{_cluster.CertFile}}"
          key_file  = "{{_cluster.KeyFile}}"
          token     = "{{token}}"
          service_identity { aud = ["consul.io"] ttl = "1h" }
          task_identity { aud = ["consul.io"] ttl = "1h" }
        }
        """;

    /// <summary>Nomad places sidecars and gateways only on nodes that have these attributes.</summary>
    private Task WaitForConnectAttributesAsync()
    {
        IsolatedApi api = _cluster.CreateApi("http://127.0.0.1:4646");
        return _cluster.WaitAsync(
            async () =>
            {
                JsonElement nodes = await api.ReadAsync("/v1/nodes");
                if (nodes.GetArrayLength() == 0) return "";
                JsonElement attributes = (await api.ReadAsync($"/v1/node/{nodes[0].GetProperty("ID")}")).GetProperty("Attributes");
                return string.Join(' ', attributes.EnumerateObject().Where(static item => item.Name is "consul.connect" or "consul.grpc")
                    .Select(static item => $"{item.Name}={item.Value}").Order(StringComparer.Ordinal));
            },
            $"consul.connect=true consul.grpc={GrpcPort}",
            "Nomad's fingerprint");
    }

    private Task WaitForInstancesAsync(string service, string query, int count) => _cluster.WaitAsync(
        async () => (await _cluster.ReadInstancesAsync(service, query)).Length, count, $"the instances of {service}?{query}");

    private Task WaitForTemplatesAsync(RunningProgram nomad, string text) => _cluster.WaitAsync(
        () => Task.FromResult(Directory.GetDirectories(Path.Combine(nomad.Folder, "data", "alloc"))
            .Select(static allocation => Path.Combine(allocation, "worker", "local", "greeting"))
            .Count(file => File.Exists(file) && File.ReadAllText(file) == text)),
        Allocations,
        $"templates that read \"{text}\"");

    /// <summary>Returns the accessor IDs of the tokens that Nomad's auth method has issued for a service.</summary>
    private async Task<string[]> ListLoginsAsync(string service) =>
    [
        .. (await _cluster.Servers[0].Api.ReadAsync("/v1/acl/tokens?authmethod=nomad-workloads")).EnumerateArray()
            .Where(token => token.TryGetProperty("ServiceIdentities", out JsonElement identities)
                && identities[0].GetProperty("ServiceName").GetString() == service)
            .Select(static token => token.GetProperty("AccessorID").GetString()!),
    ];
}
