using System.CommandLine;

namespace ActorBroker.Server.Commands;

/// <summary>Examples at the end of the help of each command.</summary>
internal static class Examples
{
    private static readonly Dictionary<string, string[]> All = new()
    {
        ["serve"] =
            ["serve", "serve --config server.properties --set num.partitions=3", "serve --listen 0.0.0.0:9092 --data /var/lib/actorbroker"],
        ["topics create"] =
            ["topics create orders --partitions 3", "topics create prices --config cleanup.policy=compact", "topics create topic --delays"],
        ["topics list"] = ["topics list --bootstrap-server broker1:9092,broker2:9092", "topics list --kinds"],
        ["topics describe"] = ["topics describe orders", "topics describe --under-replicated-partitions"],
        ["topics alter"] =
        [
            "topics alter orders --partitions 6", "topics alter orders --config retention.ms=86400000",
            "topics alter orders --replication-factor 3 --throttle 10000000 --wait",
        ],
        ["topics reassign"] =
        [
            "topics reassign orders --partition 0 --replica-assignment 2:3:1 --throttle 10000000 --wait", "topics reassign --list",
            "topics reassign --reassignment-json-file plan.json --execute",
        ],
        ["topics elect-leaders"] = ["topics elect-leaders", "topics elect-leaders --topic orders:0"],
        ["topics copy"] =
            ["topics copy orders orders-wide --partitions 24 --by-key", "topics copy orders orders --to-bootstrap-server other:9092"],
        ["topics set-kind"] = ["topics set-kind shop-counts-changelog --kind changelog --owner shop-counts"],
        ["topics remove-kind"] = ["topics remove-kind shop-counts-changelog"],
        ["topics delete-records"] =
        [
            "topics delete-records orders --before-time 2026-01-31T00:00:00", "topics delete-records orders --all --execute",
            "topics delete-records orders --partition 0 --before-offset 1000 --execute",
        ],
        ["topics delete"] = ["topics delete orders"],
        ["produce"] =
        [
            "produce orders", "produce orders --key-separator : --file orders.txt", "produce orders --acks all --compression-codec zstd",
            "produce orders --input-format json --file orders.jsonl",
            "produce images --input-format binary --file logo.png --key logo --header content-type=image/png",
        ],
        ["consume"] =
        [
            "consume orders --from-beginning", "consume orders --group readers --property print.key=true",
            "consume orders --partition 0 --offset -10 --max-messages 10 --json", "consume orders --from-time 2026-01-31T12:00:00",
        ],
        ["search"] =
        [
            "search orders 4711", "search orders 4711 --json-path $.order.id --match equals --from 2026-01-31T12:00",
            "search journal account-7 --in key --match equals --json",
        ],
        ["groups list"] = ["groups list --state"],
        ["groups describe"] = ["groups describe readers", "groups describe --all-groups --state"],
        ["groups history"] = ["groups history readers"],
        ["groups alter"] = ["groups alter readers --config consumer.session.timeout.ms=50000"],
        ["groups reset-offsets"] =
        [
            "groups reset-offsets readers --topic orders --to-earliest",
            "groups reset-offsets readers --all-topics --by-duration PT1H --execute",
        ],
        ["groups delete-offsets"] = ["groups delete-offsets readers --topic orders:2"],
        ["groups delete"] = ["groups delete readers"],
        ["dlq list"] = ["dlq list"],
        ["dlq summary"] = ["dlq summary", "dlq summary dlq.orders --max-examined 100000"],
        ["dlq show"] =
            ["dlq show dlq.orders --pending", "dlq show dlq.orders --group workers --max-messages 10", "dlq show parked --values"],
        ["dlq redrive"] =
        [
            "dlq redrive dlq.orders --dry-run", "dlq redrive parked --origin mails --reason expired",
            "dlq redrive dlq.orders --offsets 0:17 --edit",
        ],
        ["dlq discard"] = ["dlq discard dlq.orders --reason expired --dry-run", "dlq discard parked --offsets 0:17,0:21"],
        ["exchanges create"] =
        [
            "exchanges create orders --type topic", "exchanges create mails --type fanout --alternate unrouted",
            "exchanges create sales --type topic --bind 'invoices?*.paid' --bind 'audit?#'",
        ],
        ["exchanges list"] = ["exchanges list"],
        ["exchanges bind"] =
            ["exchanges bind orders invoices --key '*.paid'", "exchanges bind files reports --header format=pdf --header type=report"],
        ["exchanges unbind"] = ["exchanges unbind orders invoices --key '*.paid'"],
        ["exchanges reset-offsets"] = ["exchanges reset-offsets sales --to-latest --execute"],
        ["exchanges delete"] = ["exchanges delete orders"],
        ["queues declare"] =
            ["queues declare orders", "queues declare Shop:Shipping --vhost shop --argument x-message-ttl=60000"],
        ["queues list"] = ["queues list", "queues list --vhost shop --json"],
        ["queues describe"] = ["queues describe Shop:Shipping --vhost shop"],
        ["queues publish"] =
            ["queues publish orders --payload hello", "queues publish eu.paid --exchange sales --header tenant=7 --payload hello"],
        ["queues peek"] = ["queues peek orders --max-messages 3"],
        ["queues move"] = ["queues move orders_error orders", "queues move orders_error orders --max-messages 100"],
        ["queues purge"] = ["queues purge orders"],
        ["queues delete"] = ["queues delete orders --if-empty"],
        ["policies list"] = ["policies list"],
        ["policies set"] = ["policies set limits '^orders' '{\"max-length\":100000}' --apply-to queues"],
        ["policies delete"] = ["policies delete limits"],
        ["connections list"] = ["connections list", "connections list --protocol kafka --user alice"],
        ["connections close"] = ["connections close \"$name\" --reason maintenance"],
        ["definitions export"] = ["definitions export", "definitions export --vhost shop"],
        ["definitions import"] = ["definitions import definitions.json"],
        ["sinks create"] =
        [
            "sinks create archive --topic orders --format parquet",
            "sinks create billing --topic orders --url https://billing.example.com/orders --dead-letters orders-dlq",
        ],
        ["sinks list"] = ["sinks list"],
        ["sinks describe"] = ["sinks describe billing"],
        ["sinks alter"] = ["sinks alter billing --batch-records 100", "sinks alter billing --reset max.attempts"],
        ["sinks reset-offsets"] =
            ["sinks reset-offsets billing --topic orders:0 --shift-by 1 --execute", "sinks reset-offsets archive --to-earliest"],
        ["sinks delete"] = ["sinks delete billing"],
        ["backup create"] =
        [
            "backup create main --to s3://backups/prod",
            "backup create local --to file:///mnt/backups/prod --interval-ms 300000 --retention-ms 2592000000",
        ],
        ["backup update"] = ["backup update main --throttle 50000000"],
        ["backup status"] = ["backup status", "backup status main --wait"],
        ["backup list"] = ["backup list main", "backup list s3://backups/prod --until 2026-01-31T12:00:00"],
        ["backup verify"] = ["backup verify main"],
        ["backup restore"] =
        [
            "backup restore s3://backups/prod", "backup restore main --topic orders --until 2026-01-31T12:00:00",
            "backup restore main --topic orders --as orders-before --until 2026-01-31T12:00:00",
        ],
        ["backup delete"] = ["backup delete main"],
        ["mirror create"] =
        [
            "mirror create kafka --from kafka1:9092 --topics '.*' --dry-run",
            "mirror create kafka --from kafka1:9093 --from-command-config kafka.properties --topics 'orders|payments' --acls",
            "mirror create failback --from standby1:9092 --topics '.*' --adopt",
        ],
        ["mirror update"] =
        [
            "mirror update kafka --throttle 50000000", "mirror update kafka --reset throttle.bytes.per.second",
            "mirror update kafka --from-command-config new-password.properties",
        ],
        ["mirror status"] = ["mirror status", "mirror status kafka --json"],
        ["mirror pause"] = ["mirror pause kafka"],
        ["mirror resume"] = ["mirror resume kafka"],
        ["mirror verify"] = ["mirror verify kafka"],
        ["mirror promote"] = ["mirror promote kafka", "mirror promote kafka --topic orders --timeout 60", "mirror promote dr --force"],
        ["mirror delete"] = ["mirror delete kafka"],
        ["streams list"] = ["streams list"],
        ["streams describe"] = ["streams describe shop"],
        ["streams reset"] =
            ["streams reset shop --step totals", "streams reset shop --step totals --execute", "streams reset shop --execute"],
        ["positions list"] = ["positions list", "positions list --topic orders"],
        ["configs describe"] = ["configs describe topic orders", "configs describe broker 1 --all", "configs describe groups --json"],
        ["configs alter"] =
        [
            "configs alter topic orders --add retention.ms=86400000 --delete segment.ms",
            "configs alter broker --add log.retention.ms=86400000",
            "configs alter group readers --add consumer.session.timeout.ms=50000",
        ],
        ["acls list"] = ["acls list", "acls list --topic orders --resource-pattern-type match"],
        ["acls add"] =
        [
            "acls add --allow-principal User:alice --producer --topic orders",
            "acls add --allow-principal User:bob --consumer --topic orders --group readers",
            "acls add --deny-principal User:* --operation Delete --topic billing- --resource-pattern-type prefixed",
        ],
        ["acls check"] = ["acls check --principal User:alice --operation Write --topic orders"],
        ["acls denials"] = ["acls denials", "acls denials --principal User:alice"],
        ["acls remove"] = ["acls remove --allow-principal User:alice --producer --topic orders", "acls remove --topic orders"],
        ["quotas describe"] = ["quotas describe", "quotas describe --user alice"],
        ["quotas alter"] =
        [
            "quotas alter --user alice --add producer_byte_rate=1048576,consumer_byte_rate=2097152",
            "quotas alter --client-defaults --add request_percentage=50", "quotas alter --ip 10.0.0.7 --add connection_creation_rate=5",
        ],
        ["transactions list"] = ["transactions list", "transactions list --duration-filter 60000"],
        ["transactions describe"] = ["transactions describe billing"],
        ["transactions describe-producers"] = ["transactions describe-producers --topic orders --partition 0"],
        ["transactions find-hanging"] = ["transactions find-hanging", "transactions find-hanging --topic orders"],
        ["transactions abort"] = ["transactions abort billing", "transactions abort --topic orders --partition 0 --start-offset 1234"],
        ["users list"] = ["users list"],
        ["users set"] = ["users set alice", "users set alice --mechanism SCRAM-SHA-512 --iterations 8192"],
        ["users configs"] = ["users configs --user alice --add-config SCRAM-SHA-256=[password=secret]"],
        ["users delete"] = ["users delete alice"],
        ["cluster status"] = ["cluster status", "cluster status --can-stop 2"],
        ["cluster problems"] = ["cluster problems", "cluster problems --json"],
        ["cluster brokers"] = ["cluster brokers"],
        ["cluster features"] = ["cluster features"],
        ["cluster upgrade"] = ["cluster upgrade --dry-run", "cluster upgrade"],
        ["cluster ids"] = ["cluster ids"],
        ["cluster registry"] = ["cluster registry ls /brokers/ids", "cluster registry get /brokers/topics/orders/partitions/0/state"],
        ["cluster decommission"] = ["cluster decommission 4", "cluster decommission 4 --cancel"],
        ["cluster voters"] = ["cluster voters"],
        ["cluster add-voter"] = ["cluster add-voter 4"],
        ["cluster remove-voter"] = ["cluster remove-voter 4"],
        ["cluster recover"] = ["cluster recover --data data", "cluster recover --data data --execute"],
        ["cluster unregister"] = ["cluster unregister 4"],
        ["cluster balance"] = ["cluster balance", "cluster balance --execute --throttle 10000000", "cluster balance --json"],
        ["cluster cluster-id"] = ["cluster cluster-id"],
        ["top"] = ["top", "top --interval 5", "top --json"],
        ["history"] = ["history --hours 24", "history --consumer billing --hours 168", "history --topic orders --json"],
        ["log-dirs describe"] = ["log-dirs describe --topic-list orders"],
        ["log-dirs move"] = ["log-dirs move orders --partition 0 --broker 1 --to /disk2/actorbroker --wait"],
        ["log dump"] = ["log dump data/orders-0/00000000000000000000.log --print-data-log"],
        ["log verify"] = ["log verify", "log verify orders --partition 0 --compare"],
        ["log accept-loss"] = ["log accept-loss --all", "log accept-loss orders --partition 0 --execute"],
        ["log export-quarantine"] = ["log export-quarantine --data data", "log export-quarantine orders --data data --json"],
        ["log downgrade"] = ["log downgrade --data /var/lib/actorbroker"],
        ["schemas list"] = ["schemas list --details", "schemas list --schema-registry https://registry.example.com"],
        ["schemas describe"] = ["schemas describe orders-value"],
        ["schemas get"] = ["schemas get orders-value", "schemas get orders-value 2", "schemas get --id 17"],
        ["schemas diff"] = ["schemas diff orders-value", "schemas diff orders-value --from 1 --to 3"],
        ["schemas register"] =
        [
            "schemas register orders-value order.avsc",
            "schemas register orders-value order.proto --reference money.proto=money:1",
        ],
        ["schemas check"] =
        [
            "schemas check order.avsc --subject orders-value --require-subject",
            "schemas check order.avsc --against v1.avsc --against v2.avsc --compatibility FULL_TRANSITIVE",
        ],
        ["schemas config"] = ["schemas config", "schemas config orders-value --compatibility FULL"],
        ["schemas mode"] = ["schemas mode", "schemas mode orders-value --set READONLY"],
        ["schemas delete"] = ["schemas delete orders-value 3", "schemas delete orders-value 3 --permanent"],
        ["schemas import"] = ["schemas import --from http://old-registry:8081"],
        ["profiles set"] =
        [
            "profiles set local --bootstrap-server 127.0.0.1:9092",
            "profiles set prod --bootstrap-server broker1:9093 --command-config admin.properties",
        ],
        ["profiles list"] = ["profiles list"],
        ["profiles use"] = ["profiles use prod", "profiles use --none"],
        ["profiles delete"] = ["profiles delete prod"],
        ["completion"] = ["completion bash >> ~/.bashrc"],
    };

    /// <summary>The examples of a command, without the name of the executable.</summary>
    public static IReadOnlyList<string> Of(Command command) => All.GetValueOrDefault(PathOf(command)) ?? [];

    public static void Write(TextWriter help, Command command)
    {
        var examples = Of(command);
        if (examples.Count == 0) return;
        help.WriteLine("Examples:");
        foreach (var example in examples) help.WriteLine($"  actorbroker {example}");
        help.WriteLine();
    }

    private static string PathOf(Command command) =>
        string.Join(' ',
            new[] { command.Parents.OfType<Command>().FirstOrDefault(p => p is not RootCommand)?.Name, command.Name }.OfType<string>());
}
