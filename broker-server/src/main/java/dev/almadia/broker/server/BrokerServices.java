// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.backup.BackupServices;
import dev.almadia.broker.cluster.BatchLosses;
import dev.almadia.broker.cluster.CatchUpCheck;
import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.ControlServices;
import dev.almadia.broker.cluster.CoordinatorTopic;
import dev.almadia.broker.cluster.KafkaAdminCalls;
import dev.almadia.broker.cluster.TopicServiceImpl;
import dev.almadia.broker.cluster.access.AccessServiceImpl;
import dev.almadia.broker.cluster.membership.LoneReplicas;
import dev.almadia.broker.cluster.monitor.LoadSampler;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FileBudget;
import dev.almadia.broker.config.Version;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.coordinator.GroupRewinds;
import dev.almadia.broker.coordinator.GroupServiceImpl;
import dev.almadia.broker.coordinator.GroupServices;
import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.coordinator.session.ConsumeSessions;
import dev.almadia.broker.coordinator.transaction.KafkaTransactionCalls;
import dev.almadia.broker.coordinator.transaction.TransactionDecisions;
import dev.almadia.broker.coordinator.transaction.TransactionServices;
import dev.almadia.broker.metadata.core.placement.CatchUpThrottles;
import dev.almadia.broker.mirror.MirrorServices;
import dev.almadia.broker.partition.DataServices;
import dev.almadia.broker.partition.core.scrub.ScrubPace;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.broker.partition.log.LastEntries;
import dev.almadia.broker.partition.produce.DataLimits;
import dev.almadia.broker.partition.retention.GroupHolds;
import dev.almadia.broker.partition.retention.RetentionImpacts;
import dev.almadia.broker.partition.retention.RetentionLoop;
import dev.almadia.broker.partition.scrub.Scrub;
import dev.almadia.broker.partition.segment.CompactionCalls;
import dev.almadia.broker.partition.segment.SegmentJobs;
import dev.almadia.broker.partition.segment.SegmentWork;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.broker.queue.QueueServices;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.schema.SchemaLog;
import dev.almadia.broker.schema.SchemaMirror;
import dev.almadia.broker.schema.SchemaServices;
import dev.almadia.broker.security.tls.PeerIdentity;
import dev.almadia.broker.server.gate.AccessGate;
import dev.almadia.broker.server.gate.FirstUse;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.MemoryGate;
import dev.almadia.broker.transport.grpc.QuotaGate;
import dev.almadia.broker.transport.grpc.ReflectionService;
import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** Creates all gRPC services of a broker, independent of the transport. Any thread. */
public final class BrokerServices implements AutoCloseable {
  /** The index of a full open segment has about this size. */
  private static final int OPEN_INDEX_BYTES = 64 << 10;

  private final DataServices data;
  private final ConsumeSessions consuming;
  private final GroupServices groups;
  private final CatchUpCheck catchUp;
  private final KafkaAdminCalls kafkaAdmin;
  private final KafkaTransactionCalls kafkaTransactions;
  private final TransactionServices transactions;
  private final QueueServices queues;
  private final SchemaServices schemas;
  private final MirrorServices mirrors;
  private final RetentionLoop retention;
  private final SegmentJobs segments;
  private final LoneReplicas.Rewinder rewinder;
  private final AccessGate gate;
  private final MemoryGate memoryGate;
  private final Loop unreadCheck;
  private final List<ServerServiceDefinition> forClients;
  private final List<ServerServiceDefinition> forBrokers;

  /** Creates the services and starts their background loops. */
  public BrokerServices(BrokerConfig config, RunningBroker running) {
    long inflightBytes = config.memory().inflightBytes();
    DataLimits limits = dataLimits(inflightBytes);
    Leaders leaders = new Leaders(running, running.router(), running.forwarder(), limits.retryMs());
    ControlParts parts = controlParts(config, running);
    SchemaLog schemaLog = new SchemaLog(leaders, parts, config.memory().schemaBytes());
    running.metadata().addListener(schemaLog);
    running.metadata().addListener(new UnmetConfigLog(running::isReady));
    schemas = new SchemaServices(running, schemaLog, config.threads().readThreads());
    catchUp = new CatchUpCheck(parts, config.timing().electionTimeoutMs());
    kafkaAdmin = new KafkaAdminCalls(parts);
    CoordinatorTopic coordinators = new CoordinatorTopic(parts);
    TransactionDecisions decisions =
        new TransactionDecisions(
            leaders,
            running.partitions().transactions(),
            running.coordinatorMachines(),
            coordinators,
            config.limits().transactionTimeoutMaxMs());
    kafkaTransactions = decisions.kafka();
    var checks = new DataServices.Checks(decisions.calls(), kafkaTransactions, schemas.newChecks());
    data =
        new DataServices(
            leaders,
            running.partitions(),
            limits,
            running.sharedPollLimits(),
            checks,
            schemas.newDecoders());
    var groupParts =
        new GroupServices.Parts(
            running.coordinatorMachines(), coordinators, data.offsetLookup(), kafkaTransactions);
    groups = new GroupServices(parts, groupParts, config.limits().groupExpiryMs());
    transactions = new TransactionServices(leaders, data, decisions);
    consuming = new ConsumeSessions(running, data.reads(), groups.calls(), transactions.calls());
    queues =
        new QueueServices(data.reads(), parts, data.offsetLookup(), transactions, groups.calls());
    GroupHolds holds = groupHolds(running, groups.calls(), queues);
    retention = new RetentionLoop(running, running.partitions(), holds, queues.holds());
    retention.start();
    RetentionImpacts impacts = retentionImpacts(parts, holds, queues);
    segments = startSegments(config, running, leaders, holds);
    startScrub(config.scrub(), running);
    CompactionCalls compaction = new CompactionCalls(leaders, segments);
    List<ServerServiceDefinition> open = new ArrayList<>(data.definitions(consuming, compaction));
    var contents = new BackupServices.Contents(groups.calls(), queues, schemaLog);
    BackupServices backup = new BackupServices(parts, segments, contents, data.offsetLookup());
    backup.start();
    GroupRewinds rewinds = new GroupRewinds(running, groups.calls());
    LastEntries lastEntries = new LastEntries(running.partitions());
    rewinder =
        views -> lastEntries.endsOfHeld(views).thenCompose(ends -> rewinds.rewind(ends, false));
    TopicServiceImpl topics = new TopicServiceImpl(parts, compaction, backup, impacts);
    BatchLosses losses = new BatchLosses(parts, segments.losses());
    open.add(topics.bindService());
    open.add(
        ControlServices.forClients(parts, transactions.lister(), queues::list, rewinds, losses));
    open.add(new GroupServiceImpl(running, groups.calls(), data.offsetLookup()).bindService());
    open.add(transactions.forClients());
    open.add(queues.forClients());
    open.add(schemas.forClients());
    mirrors =
        new MirrorServices(
            leaders, parts, mirroredContents(running), running::openSource, inflightBytes / 4);
    running.metadata().addListener(mirrors);
    open.add(mirrors.forClients());
    AccessServiceImpl access = new AccessServiceImpl(parts, running.audit());
    open.add(access.bindService());
    memoryGate = new MemoryGate(running.memory(), running.access());
    unreadCheck =
        Loop.every(
            "the check of unread responses",
            running.timers(),
            MemoryGate.TICK_MS,
            memoryGate::tick);
    unreadCheck.start();
    List<ServerServiceDefinition> internal = new ArrayList<>(open);
    internal.replaceAll(service -> ServerInterceptors.intercept(service, memoryGate));
    internal.add(transactions.forBrokers());
    internal.add(queues.forBrokers());
    internal.add(schemaLog.forBrokers());
    internal.add(mirrors.forBrokers());
    internal.add(losses.forBrokers());
    internal.add(access.forBrokers().bindService());
    internal.addAll(data.forBrokers());
    internal.add(compaction.search().forBrokers());
    internal.add(groups.forBrokers().bindService());
    internal.add(PeerIdentity.around(ControlServices.forBrokers(parts, segments, impacts)));
    for (BindableService service : running.links().services()) {
      internal.add(PeerIdentity.around(service));
    }
    gate = new AccessGate(running);
    QuotaGate quotas =
        new QuotaGate(
            running.quotas(), () -> CallContext.current().caller(), running.access()::isAdmin);
    forClients =
        open.stream()
            .map(service -> ServerInterceptors.intercept(service, quotas, memoryGate))
            .map(gate::forClients)
            .map(withFirstUse(config, running, topics))
            .toList();
    forBrokers = internal.stream().map(gate::forBrokers).toList();
  }

  private static UnaryOperator<ServerServiceDefinition> withFirstUse(
      BrokerConfig config, RunningBroker running, TopicServiceImpl topics) {
    int partitions = config.limits().autoCreatePartitions();
    FirstUse firstUse = new FirstUse(running, name -> topics.createAtFirstUse(name, partitions));
    return service -> partitions == 0 ? service : ServerInterceptors.intercept(service, firstUse);
  }

  private static GroupHolds groupHolds(
      RunningBroker running, GroupCalls groups, QueueServices queues) {
    return new GroupHolds(name -> groups.read(name, null), running::nanoTime)
        .withQueues(queues.holds()::firstUnfinishedOf);
  }

  private static RetentionImpacts retentionImpacts(
      ControlParts parts, GroupHolds holds, QueueServices queues) {
    return new RetentionImpacts(
        parts.context(),
        parts.router(),
        parts.forwarder(),
        parts.partitions(),
        holds,
        queues.holds());
  }

  private static SegmentJobs startSegments(
      BrokerConfig config, RunningBroker running, Leaders leaders, GroupHolds holds) {
    var allowance =
        new SegmentWork.Allowance(
            config.limits().segmentBytesPerSecond(),
            () ->
                CatchUpThrottles.bytesPerSecond(
                    running.image(), config.limits().catchUpBytesPerSecond()),
            running.disk()::freeBytes,
            running.disk()::reserveBytes,
            (int)
                Math.min(
                    FileBudget.of(config).openSegments(),
                    running.memory().forOpenSegments() / 2 / OPEN_INDEX_BYTES),
            running::processorLoad);
    SegmentJobs jobs =
        new SegmentJobs(
            new SegmentWork(leaders, running.partitions(), running.segmentThread(), allowance),
            holds,
            paceOf(config.scrub()));
    jobs.start();
    return jobs;
  }

  private static void startScrub(BrokerConfig.Scrub config, RunningBroker running) {
    var parts =
        new Scrub.Parts(
            running.identity(),
            running.store(),
            running.partitions(),
            running.segmentThread(),
            () -> running.disk().space().logBytes());
    new Scrub(running, parts, paceOf(config)).start();
  }

  private static ScrubPace paceOf(BrokerConfig.Scrub config) {
    return new ScrubPace(config.intervalMs(), config.bytesPerSecond());
  }

  private MirrorServices.Contents mirroredContents(RunningBroker running) {
    return new MirrorServices.Contents(
        groups.calls(),
        queues::oldestOffsets,
        () -> new SchemaMirror(running, schemas.log())::copy);
  }

  private static ControlParts controlParts(BrokerConfig config, RunningBroker running) {

    return new ControlParts(
        running,
        running.router(),
        running.forwarder(),
        running.waits(),
        running.partitions(),
        running.disk(),
        running.addresses(),
        running.securityState(),
        new LoadSampler(running, running.disk()::freeBytes, running.disk()::reserveBytes),
        running.leaders()::revision,
        new ControlParts.ServerFacts(
            Version.current(),
            config.limits().maxBatchBytes(),
            config.limits().maxPartitions(),
            config.limits().maxCallsPerConnection(),
            config.limits().defaultReplicationFactor(),
            config.timing().rebuildAfterMs(),
            config.initialBrokers().keySet(),
            config.settings()));
  }

  /** For the admin APIs of the Kafka port. */
  public KafkaAdminCalls kafkaAdmin() {
    return kafkaAdmin;
  }

  /** The broker needs this step of the services for its repaired replicas. */
  public LoneReplicas.Rewinder rewinder() {
    return rewinder;
  }

  /** The check behind {@code /health/caught-up}. Only a broker with an HTTP port starts it. */
  CatchUpCheck catchUp() {
    return catchUp;
  }

  /** Writes and reads for the Kafka port. */
  public KafkaData kafkaData() {
    return data.kafka();
  }

  /** The coordinators for the Kafka port. Only a proxy forwards its calls. */
  public KafkaGroupCalls kafkaGroups(boolean isProxy) {
    return groups.kafkaCalls(isProxy);
  }

  /** The coordinators of transactional ids, for the Kafka port. */
  public KafkaTransactionCalls kafkaTransactions() {
    return kafkaTransactions;
  }

  /** Queues for the Kafka port. */
  public KafkaQueueCalls kafkaQueues() {
    return queues;
  }

  MemoryGate memoryGate() {
    return memoryGate;
  }

  /** The services of the public port. */
  public List<ServerServiceDefinition> forClients() {
    return forClients;
  }

  /** The services of the public port and gRPC's reflection. */
  List<ServerServiceDefinition> withReflection() {
    List<ServerServiceDefinition> all = new ArrayList<>(forClients);
    all.add(gate.forClients(ServerInterceptors.intercept(ReflectionService.create(), memoryGate)));
    return all;
  }

  /**
   * The services of the internal port: the public ones, for forwarded calls, and those for brokers
   * only.
   */
  public List<ServerServiceDefinition> forBrokers() {
    return forBrokers;
  }

  @Override
  public void close() {
    unreadCheck.close();
    consuming.close();
    data.close();
    transactions.close();
    retention.close();
    segments.close();
    queues.close();
    schemas.close();
    mirrors.close();
  }

  private static DataLimits dataLimits(long inflightBytes) {
    DataLimits usual = DataLimits.DEFAULT;
    return new DataLimits(
        inflightBytes,
        Math.min(usual.streamBytesMax(), inflightBytes / 2),
        usual.streamBatchesMax(),
        usual.retryMs());
  }
}
