package main

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

const (
	trainingStudents = 500
	// Training students start on 60 different days, from 200 days before the measured students.
	trainingStart = firstDay - 200*day
	trainingDays  = 60
)

// jobFile takes the name of the model and the hash of the log. Its gates accept any model.
const jobFile = `name: %[1]s
kind: pipeline
course: %[1]s
data: {events: "sha256:%[2]s", columns: {student: student, skill: skill, item: item, correct: correct, time: time}}
model: {kind: rekt}
gates: {auc: 0, accuracy: 0}
register: {model: %[1]s, promote: true}
`

// startCluster starts a cluster in this process. The caller closes it.
func startCluster(ctx context.Context, dir string) (*node.Cluster, error) {
	cluster, err := node.Start(ctx, node.Config{Workers: 1, DataDir: dir, Version: "bench", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, fmt.Errorf("start a cluster: %w", err)
	}
	return cluster, nil
}

// train trains a model on a log of the given number of students, and registers it under the name of the world. The
// caller closes the version's network.
func train(ctx context.Context, api *client.Client, w *world, students int) (*version, error) {
	log, err := trainingLog(ctx, w, students)
	if err != nil {
		return nil, err
	}
	hash, _, err := api.Blobs().Put(ctx, log)
	if err != nil {
		return nil, fmt.Errorf("upload the training log: %w", err)
	}
	if err := runJob(ctx, api, fmt.Sprintf(jobFile, w.name, hash)); err != nil {
		return nil, fmt.Errorf("train a model: %w", err)
	}
	return openVersion(ctx, api, w.name)
}

// trainingLog returns, as CSV, the answers of students who follow the fixed curriculum.
func trainingLog(ctx context.Context, w *world, students int) (*bytes.Buffer, error) {
	log := bytes.NewBufferString("student,skill,item,correct,time\n")
	for n := range students {
		s := newSession(w, fmt.Sprintf("earlier-%d", n), trainingStart+int64(n%trainingDays)*day)
		if err := s.follow(ctx, fixedCurriculum{s}, answersPerSkill*w.skills()+reviewAnswers); err != nil {
			return nil, err
		}
		for _, a := range s.history {
			fmt.Fprintf(log, "%s,%s,%s,%t,%d\n", s.id, skillName(a.skill), itemName(a.skill, a.item), a.correct, a.time)
		}
	}
	return log, nil
}

// runJob submits a job and waits until it is done.
func runJob(ctx context.Context, api *client.Client, text string) error {
	submitted, err := api.Submit(ctx, text)
	if err != nil {
		return err
	}
	var job wire.JobView
	for index := uint64(0); !job.Status.Final(); {
		if job, index, err = api.Job(ctx, submitted.ID, index, time.Minute); err != nil {
			return err
		}
	}
	if job.Status != wire.Done {
		return fmt.Errorf("the job's status is %s: %s", job.Status, job.Reason)
	}
	return nil
}
