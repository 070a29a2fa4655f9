// Package templates holds the job files that "cohort job init" prints.
package templates

// Job is the template for a first job: a short pipeline that registers its model.
const Job = `# Trains, evaluates and registers a model. Uncomment a line to add a step; "cohort docs jobs" lists every key.
name: first
kind: pipeline
data:
  events: events.csv                   # your log, or a sample from "cohort data simulate events.csv"
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}
# mask: {key: env:MASK_KEY}            # secret that masks student IDs (default: the cluster's); public for simulated students
model: {kind: rekt}
# cross_validate: {folds: 5}
# tune: {trials: 6, space: {train.lr: {low: 0.002, high: 0.03, log: true}}}
register:
  model: first
  # promote: true                      # move the model to production if it passes the gates
# deploy: {replicas: 1}                # serve the promoted model
`

// Pipeline is the template for a pipeline.
const Pipeline = `# "cohort job run retrain.yaml" runs this pipeline now, and then on its schedule if it has one.
name: retrain
kind: pipeline
# course: algebra                      # keeps the answers recorded for this model separate from those of other courses
# schedule: {cron: "0 3 * * 1", zone: Europe/Berlin, catchup: last, overlap: skip, finish_by: 6h, min_new: 0.05, max_wait: 7d}
#                                      a scheduled run waits for 5 % new answers before it trains, but at most for 7 days
source:                                # or read a file with data.events
  kind: postgres                       # postgres | kafka | lake | attempts (answers recorded through /v1/students)
  postgres: {url: "env:ATTEMPTS_URL", table: public.attempts, key: id}
  # kafka: {brokers: ["broker:9092"], topics: [user.attempts], tls: {enabled: true},
  #         sasl: {mechanism: scram-sha-512, user: "env:KAFKA_USER", password: "file:/run/secrets/kafka"}}
  # lake: {url: "s3://bucket/attempts?region=eu-central-1", pattern: "day=*/*.parquet"}
  # from: 2025-01-01                   # drop earlier events, also from the students' histories; "to" sets an exclusive end
data:
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: answered_at, id: id}
  # if the log has skills but no items, set item: ""
  # further columns: elapsed: response_ms, elapsed_unit: ms
  # to report accuracy for each group of students, add to columns: groups: [school, grade]
  multi_skill: combine
validate:                              # data quality gates; a failed gate stops the pipeline
  completeness: 0.95                   # minimum fraction of rows that are complete events
  nulls: 0.05                          # maximum fraction of empty values in a column
  duplicates: 0.05
  # freshness: 72h                     # maximum age of the newest event; fails the runs during a longer holiday
  skew: 1h                             # events dated more than this after the run are quarantined
  min_class: 0.01                      # minimum fraction of the rarer outcome (correct or incorrect)
  drift: true                          # check for drift from the last accepted dataset
features: {recent: 10, gap: 30m}       # tables for your own analyses; the model does not need them, and {skip: true} omits them
split:
  by: student                          # or time, to test on the newest answers, which the model then does not learn from
  test: 0.2                            # a fraction; a period such as 7d would be almost empty after a holiday
  valid: 0.2
  train_window: 365d                   # train on the last year of answers; students keep their whole histories
model: {kind: rekt, hidden: 32, dropout: 0.3}   # or the classic model: {kind: dkt, hidden: 200, dropout: 0.1}
train: {workers: 8, seed: 42}          # use up to 8 workers; their number does not affect the model
# mastered: {right: 0.85}              # report a skill as mastered if students then answer this fraction correctly
# tune:                                # hyperparameter search; the final training uses the best trial's values
#   trials: 12
#   sampler: tpe                       # tpe | random | grid
#   epochs: 8                          # maximum epochs per trial
#   rungs: [3]                         # epochs after which only the best third of the trials continue (see reduction)
#   lag: 2                             # concurrent trials; affects which values are tried, unlike the number of workers
#   space:
#     train.lr: {low: 0.004, high: 0.03, log: true}
#     model.hidden: {values: [32, 64]}
#     model.dropout: {values: [0.1, 0.3, 0.5]}
# cross_validate: {folds: 5}           # cross-validation by student, in addition to the training
register: {model: algebra, promote: true, keep: 5}   # promote a version that passes the gates; keep 5 versions, and those in use
gates:                                 # default thresholds on the test answers; 0 disables a gate
  auc: 0.75
  accuracy: 0.70
  improvement: 0.0001                  # minimum AUC gain over production; the default accepts any significant gain
  accept_newer: true                   # a run on newer data needs no gain, and is promoted unless it is worse
  # logistic: true                     # reject a model that is worse than a logistic regression
  # fold_spread: 0.05                  # maximum AUC spread between folds; requires cross_validate
  quality: true                        # require the data quality checks to pass
deploy:                                # serve the model at POST /invocations on every coordinator
  replicas: 2
  strategy: blue-green                 # or canary, with traffic steps such as canary: [10, 50] and hold: 5m per step
  error_rate: 0.02                     # roll back if one of these three thresholds is exceeded for the duration "for"
  p99_ms: 250
  calibration: 0.15
  for: 30s
# stages:                              # additional stages; a worker runs only the commands that its configuration allows
#   - {name: notify, kind: exec, after: [deploy], timeout: 1m, exec: {command: [/opt/etl/notify.sh]}}
`

// Features is the template for a pipeline that computes the feature tables, and trains no model.
const Features = `# "cohort job run features.yaml" computes the feature tables now, and then on the schedule. See "cohort docs features".
name: daily-features                   # jobs of other kinds cannot have the same name
kind: features                         # extract, validate and features; no model is trained or changed
schedule: {cron: "0 2 * * *"}          # every night at 02:00 UTC
source:                                # or read a file with data.events, as in a training job
  kind: postgres                       # postgres | kafka | lake | attempts (answers recorded through /v1/students)
  postgres: {url: "env:ATTEMPTS_URL", table: public.attempts, key: id}
  # kafka: {brokers: ["broker:9092"], topics: [user.attempts]}
  # lake: {url: "s3://bucket/attempts?region=eu-central-1", pattern: "day=*/*.parquet"}
data:
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: answered_at, id: id}
  # for the features of response times, add to columns: elapsed: response_ms, elapsed_unit: ms
  # filter: [{column: type, keep: [answer]}]   # if the source also has other events, such as logins
validate:                              # data quality gates; after a failed gate, the previous tables stay current
  completeness: 0.95                   # minimum fraction of rows that are complete events
  nulls: 0.05                          # maximum fraction of empty values in a column
  drift: true                          # check for drift from the last accepted dataset
features:
  cut: run                             # describe the students as of the run's time
  recent: 10                           # number of answers that count as recent
  gap: 30m                             # a longer pause ends a session
split: {test: 0.2, valid: 0.2, seed: 1}   # the table of items covers only the training students
# stages:                              # additional stages; a worker runs only the commands that its configuration allows
#   - {name: notify, kind: exec, after: [features], timeout: 1m, exec: {command: [/opt/etl/notify.sh]}}
`

// Course is the template for a course that has no log yet.
const Course = `# "cohort job run course.yaml" deploys the starter model, which needs no data. Each scheduled run then trains a model
# on the recorded answers, and promotes it once it beats the starter. See "cohort docs new-course".
name: algebra
kind: pipeline
course: algebra                        # keeps these answers separate from those of other courses
schedule:
  cron: "0 3 * * *"                    # every night at 03:00 UTC
  min_new: 0.05                        # train once there are 5 % more answers,
  max_wait: 7d                         # or after 7 days with any new answer
source: {kind: attempts}               # the answers recorded through /v1/students
# data: {lookup: {file: skills.csv, on: skill, take: [name]}, columns: {skill_name: name}}   # skill names for the web UI
# mask: {key: "env:MASK_KEY"}          # secret that the workers use to mask student IDs (default: the cluster's)
split: {train_window: 365d}            # train on the last year of answers; students keep their whole histories
model: {kind: rekt}
train: {workers: 8}                    # use up to 8 workers; their number does not affect the model
register: {model: algebra, promote: true, starter: true, keep: 5}   # keep 5 versions, and those in use
gates: {accept_newer: true}            # a model with newer data replaces a trained model unless it is worse
deploy: {replicas: 1}                  # use 2 or more in production
`
