using System.Globalization;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Perf.Load;

/// <summary>The workload to run.</summary>
internal enum Work
{
    /// <summary>The simulated clients of <c>bench</c>, as one of several groups that another process coordinates.</summary>
    ClientGroup,
    /// <summary>Each connection is an Envoy sidecar on the gRPC port, coordinated by another process.</summary>
    Proxies,
}

/// <summary>The command line: <c>-name=value</c>.</summary>
internal sealed record LoadOptions
{
    public const string Usage = """
        Runs the simulated client agents and proxies of perf/compare.

        usage: load -work=client-group [-address=127.0.0.1:8300] [-connections=1] [-first=0] [-tokens=FILE]
                    [-ca-file=FILE -cert-file=FILE -key-file=FILE]
               load -work=proxies -address=127.0.0.1:8502 [-connections=1]
          -first      number of the group's first client
          -tokens     file with one token per line; client N uses line N, counted from 0
          -ca-file    enables TLS; the clients verify the server's name and present the certificate in -cert-file
        """;

    public string Host { get; private set; } = "127.0.0.1";
    public int Port { get; private set; } = 8300;
    public Work? Work { get; private set; }
    public int Connections { get; private set; } = 1;
    public int FirstClient { get; private set; }
    public string TokensFile { get; private set; } = "";
    public TlsSettings? Tls { get; private set; }

    public static bool TryParse(string[] args, out LoadOptions options, out string error)
    {
        options = new LoadOptions();
        foreach (string arg in args)
        {
            string[] parts = arg.TrimStart('-').Split('=', 2);
            if (parts.Length == 2 && options.TrySet(parts[0], parts[1])) continue;
            error = $"not understood: {arg}";
            return false;
        }

        error = options.Work is null ? "-work is missing" : "";
        return options.Work is not null;
    }

    private bool TrySet(string name, string value)
    {
        switch (name)
        {
            case "address" when value.Split(':') is [var host, var port]:
                (Host, Port) = (host, Number(port));
                return Port > 0;
            case "work" when Enum.TryParse(value.Replace("-", "", StringComparison.Ordinal), ignoreCase: true, out Work work):
                Work = work;
                return true;
            case "ca-file" or "cert-file" or "key-file":
                SetTlsFile(name, value);
                return File.Exists(value);
            case "tokens": return File.Exists(TokensFile = value);
            case "connections": return (Connections = Number(value)) > 0;
            case "first": return (FirstClient = Number(value)) >= 0;
            default: return false;
        }
    }

    private void SetTlsFile(string name, string path)
    {
        TlsSettings tls = Tls ?? new TlsSettings { VerifyServerHostname = true };
        Tls = name switch
        {
            "ca-file" => tls with { CaFile = path },
            "cert-file" => tls with { CertFile = path },
            _ => tls with { KeyFile = path },
        };
    }

    private static int Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : -1;
}
