namespace Consul.Fast.Daemon.Cli;

/// <summary>Common usage examples, shown in a command's help between the description and the flags.</summary>
internal static class Examples
{
    /// <summary>Keyed by command name, without the binary name. Omits commands whose usage text already has examples.</summary>
    private static readonly Dictionary<string, string[]> s_all = new(StringComparer.Ordinal)
    {
        ["acl auth-method create"] = ["acl auth-method create -name ci -type jwt -config @ci.json"],
        ["acl auth-method delete"] = ["acl auth-method delete -name ci"],
        ["acl auth-method list"] = ["acl auth-method list", "acl auth-method list -format=json"],
        ["acl auth-method read"] = ["acl auth-method read -name ci"],
        ["acl auth-method update"] = ["acl auth-method update -name ci -config @ci.json"],
        ["acl binding-rule create"] = ["acl binding-rule create -method ci \\\n          -bind-type role -bind-name ci"],
        ["acl binding-rule delete"] = ["acl binding-rule delete -id b6b85"],
        ["acl binding-rule list"] = ["acl binding-rule list"],
        ["acl binding-rule read"] = ["acl binding-rule read -id b6b85"],
        ["acl binding-rule update"] = ["acl binding-rule update -id b6b85 -bind-name ci"],
        ["acl bootstrap"] = ["acl bootstrap", "acl bootstrap -format=json"],
        ["acl policy list"] = ["acl policy list", "acl policy list -format=json"],
        ["acl role list"] = ["acl role list", "acl role list -format=json"],
        ["acl token list"] = ["acl token list", "acl token list -format=json"],
        ["agent"] =
        [
            "agent -dev",
            "agent -dev -demo",
            "agent -config-dir=/etc/consul.d",
            "agent -server -bootstrap-expect=3 -data-dir=data \\\n          -bind=10.0.0.1 -retry-join=10.0.0.2 -retry-join=10.0.0.3",
            "agent -data-dir=data -bind=10.0.0.4 -retry-join=10.0.0.1",
        ],
        ["bench"] = ["bench", "bench -work=put -rate=1000 -duration=1m", "bench -work=path -path=/v1/catalog/services -chart=a.svg"],
        ["catalog datacenters"] = ["catalog datacenters"],
        ["catalog nodes"] = ["catalog nodes", "catalog nodes -service=web -near=_agent", "catalog nodes -node-meta=rack=7 -detailed"],
        ["catalog services"] = ["catalog services", "catalog services -tags", "catalog services -node=node-1"],
        ["connect ca get-config"] = ["connect ca get-config"],
        ["connect ca set-config"] = ["connect ca set-config -config-file ca.json"],
        ["debug state-diff"] = ["debug state-diff old.snap new.snap", "debug state-diff -ignore-indexes old.snap data"],
        ["event"] = ["event -name=deploy 1.4.2", "event -name=deploy -service=web"],
        ["exec"] = ["exec uptime", "exec -service=web systemctl reload nginx"],
        ["force-leave"] = ["force-leave node-1", "force-leave -prune node-1"],
        ["info"] = ["info"],
        ["intention list"] = ["intention list"],
        ["join"] = ["join 10.0.0.1", "join -wan 10.1.0.1"],
        ["keygen"] = ["keygen"],
        ["keyring"] = ["keyring -list", "keyring -install=$(consul-fast keygen)", "keyring -use=KEY", "keyring -remove=OLD_KEY"],
        ["kv delete"] = ["kv delete app/config", "kv delete -recurse app/"],
        ["kv export"] = ["kv export app/ > app.json"],
        ["kv get"] = ["kv get app/config", "kv get -detailed app/config", "kv get -recurse app/", "kv get -keys -separator=/ app/"],
        ["kv import"] = ["kv import @app.json", "kv import - < app.json"],
        ["kv put"] = ["kv put app/config on", "kv put app/config @config.json", "kv put -cas -modify-index=1234 app/config off"],
        ["kv watch"] = ["kv watch app/config", "kv watch -recurse app/", "kv watch -recurse -json -index=1234 app/"],
        ["leave"] = ["leave"],
        ["lock"] = ["lock locks/backup ./backup.sh", "lock -n=3 locks/workers ./work.sh"],
        ["login"] = ["login -method=ci -bearer-token-file=jwt \\\n          -token-sink-file=token"],
        ["logout"] = ["logout -token-file=token"],
        ["maint"] = ["maint -enable -reason='new disk'", "maint -enable -service=web-1", "maint -disable"],
        ["members"] = ["members", "members -detailed", "members -status=failed", "members -wan"],
        ["monitor"] = ["monitor", "monitor -log-level=DEBUG"],
        ["operator autopilot get-config"] = ["operator autopilot get-config"],
        ["operator autopilot set-config"] = ["operator autopilot set-config -cleanup-dead-servers=false"],
        ["operator autopilot state"] = ["operator autopilot state", "operator autopilot state -format=json"],
        ["operator raft list-peers"] = ["operator raft list-peers", "operator raft list-peers -stale"],
        ["operator usage instances"] = ["operator usage instances", "operator usage instances -connect -all-datacenters"],
        ["operator raft remove-peer"] = ["operator raft remove-peer -address=10.0.0.2:8300"],
        ["reload"] = ["validate /etc/consul.d && consul-fast reload"],
        ["rtt"] = ["rtt node-1", "rtt node-1 node-2", "rtt -wan server-1.dc1 server-1.dc2"],
        ["services deregister"] = ["services deregister -id=web-1", "services deregister web.json"],
        ["services register"] = ["services register -name=web -port=80 -tag=v2", "services register web.json"],
        ["snapshot decode"] = ["snapshot decode backup.snap"],
        ["snapshot inspect"] = ["snapshot inspect backup.snap", "snapshot inspect -kvdetails -kvdepth=1 backup.snap"],
        ["snapshot restore"] = ["snapshot restore backup.snap"],
        ["snapshot save"] = ["snapshot save backup.snap", "snapshot save -stale backup.snap"],
        ["snapshot verify"] = ["snapshot verify backup.snap"],
        ["validate"] = ["validate /etc/consul.d"],
        ["version"] = ["version", "version -format=json"],
        ["watch"] = ["watch -type=service -service=web ./reload.sh", "watch -type=keyprefix -prefix=app/ cat"],
    };

    /// <summary>Returns a command's examples preceded by a blank line, or an empty string if it has none.</summary>
    public static string Of(string name) => !s_all.TryGetValue(name, out string[]? lines) ? ""
        : "\n\n" + string.Join('\n', lines.Select(static line => $"      $ consul-fast {line}"));
}
